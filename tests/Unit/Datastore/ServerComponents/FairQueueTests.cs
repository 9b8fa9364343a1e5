// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Admission;

namespace Raft.ServerComponents.Tests;

/// <summary>Tests the password hashing queue. Each test controls when the operations complete.</summary>
public sealed class FairQueueTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly List<string> _started = [];
    private readonly SemaphoreSlim _finish = new(0);

    public void Dispose() => _finish.Dispose();

    [Fact]
    public async Task Serves_clients_in_round_robin_order()
    {
        var queue = new FairQueue(concurrent: 1, queuedMax: 1000);
        var attacks = Enumerable.Range(0, 100).Select(_ => RunAsync(queue, "attacker")).ToList();
        var login = RunAsync(queue, "user");

        _finish.Release(3);
        await login.WaitAsync(Timeout);
        lock (_started) Assert.Equal(["attacker", "attacker", "user"], _started.Take(3));

        _finish.Release(attacks.Count);
        await Task.WhenAll(attacks).WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_full_queue_rejects_the_newest_operation_from_the_busiest_client()
    {
        var queue = new FairQueue(concurrent: 1, queuedMax: 3);
        var running = RunAsync(queue, "attacker");
        var queued = Enumerable.Range(0, 3).Select(_ => RunAsync(queue, "attacker")).ToList();
        await Assert.ThrowsAsync<QueueFullException>(() => RunAsync(queue, "attacker"));

        var login = RunAsync(queue, "user");
        await Assert.ThrowsAsync<QueueFullException>(() => queued[^1].WaitAsync(Timeout));

        _finish.Release(4);
        await Task.WhenAll(running, queued[0], queued[1], login).WaitAsync(Timeout);
    }

    [Fact]
    public async Task Canceling_removes_an_operation_from_the_queue()
    {
        var queue = new FairQueue(concurrent: 1, queuedMax: 1);
        var running = RunAsync(queue, "user");
        using var cancellation = new CancellationTokenSource();
        var cancelled = queue.RunAsync("user", static () => 0, cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        var next = RunAsync(queue, "user");
        _finish.Release(2);
        await Task.WhenAll(running, next).WaitAsync(Timeout);
    }

    [Fact]
    public async Task Continues_after_a_failed_operation()
    {
        var queue = new FairQueue(concurrent: 1, queuedMax: 1);
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => queue.RunAsync<int>("user", static () => throw new InvalidOperationException(), default));
        Assert.Equal(1, await queue.RunAsync("user", static () => 1, default));
    }

    private Task<int> RunAsync(FairQueue queue, string client) => queue.RunAsync(
        client,
        () =>
        {
            lock (_started) _started.Add(client);
            Assert.True(_finish.Wait(Timeout));
            return 0;
        },
        CancellationToken.None);
}
