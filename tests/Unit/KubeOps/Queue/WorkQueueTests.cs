// SPDX-License-Identifier: Apache-2.0

using KubeOps.Operator.Queue;
using Microsoft.Extensions.Time.Testing;

namespace Raft.Operator.KubeOps.Tests.Queue;

public sealed class WorkQueueTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly WorkQueue<string> _queue;

    public WorkQueueTests() => _queue = new WorkQueue<string>(_time);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_key_that_is_enqueued_repeatedly_is_dequeued_once()
    {
        for (var request = 0; request < 100; request++)
            _queue.Enqueue("a");

        Assert.Equal("a", await _queue.DequeueAsync(Stop));
        _queue.Complete("a", null);
        Assert.Equal(0, _queue.Count);
    }

    [Fact]
    public async Task Returns_a_key_again_only_after_its_previous_reconciliation_completes()
    {
        _queue.Enqueue("a");
        await _queue.DequeueAsync(Stop);
        _queue.Enqueue("a");
        _queue.Enqueue("b");
        Assert.Equal("b", await _queue.DequeueAsync(Stop));

        var next = _queue.DequeueAsync(Stop);
        Assert.False(next.IsCompleted);
        _queue.Complete("a", null);
        Assert.Equal("a", await next);
    }

    [Fact]
    public async Task Returns_a_key_after_its_delay()
    {
        _queue.Enqueue("a", 10 * Second);
        var next = _queue.DequeueAsync(Stop);

        _time.Advance(9 * Second);
        Assert.False(next.IsCompleted);
        _time.Advance(Second);
        Assert.Equal("a", await next);
    }

    [Fact]
    public async Task A_key_enqueued_with_several_delays_is_returned_after_the_shortest()
    {
        _queue.Enqueue("a", 60 * Second);
        var next = _queue.DequeueAsync(Stop);
        _queue.Enqueue("a", Second);
        _queue.Enqueue("a", 30 * Second);

        _time.Advance(Second);

        Assert.Equal("a", await next);
        Assert.Equal(0, _queue.Count);
    }

    [Fact]
    public async Task Enqueuing_a_key_overrides_its_pending_requeue_delay()
    {
        _queue.Enqueue("a");
        await _queue.DequeueAsync(Stop);
        _queue.Complete("a", requeueAfter: TimeSpan.FromHours(1));
        var next = _queue.DequeueAsync(Stop);
        Assert.False(next.IsCompleted);

        _queue.Enqueue("a");

        Assert.Equal("a", await next);
    }

    [Fact]
    public async Task Becomes_idle_when_the_last_reconciliation_completes()
    {
        _queue.Enqueue("a");
        _queue.Enqueue("b");
        var first = await _queue.DequeueAsync(Stop);
        var second = await _queue.DequeueAsync(Stop);
        var idle = _queue.WaitUntilIdleAsync();

        _queue.Complete(first, null);
        Assert.False(idle.IsCompleted);
        _queue.Complete(second, Second);
        await idle;
    }

    [Fact]
    public async Task A_key_is_never_processed_concurrently_and_no_request_is_lost()
    {
        var queue = new WorkQueue<int>(TimeProvider.System);
        var running = new int[20];
        var processed = new int[20];
        var requested = new int[20];
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var dispatching = Task.Run(
            async () =>
            {
                while (true)
                {
                    var key = await queue.DequeueAsync(stop.Token);
                    _ = Task.Run(() => ProcessAsync(key), Stop);
                }
            },
            Stop);

        await Parallel.ForAsync(0, 8, Stop, (_, _) =>
        {
            for (var round = 0; round < 500; round++)
            {
                var key = round % requested.Length;
                Interlocked.Increment(ref requested[key]);
                queue.Enqueue(key);
            }

            return ValueTask.CompletedTask;
        });
        while (queue.Count > 0)
            await Task.Yield();
        await queue.WaitUntilIdleAsync();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dispatching);
        Assert.Equal(requested, processed);

        async Task ProcessAsync(int key)
        {
            Assert.Equal(1, Interlocked.Increment(ref running[key]));
            Volatile.Write(ref processed[key], Volatile.Read(ref requested[key]));
            await Task.Yield();
            Interlocked.Decrement(ref running[key]);
            queue.Complete(key, null);
        }
    }
}
