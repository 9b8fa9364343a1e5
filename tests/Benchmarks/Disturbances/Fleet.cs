// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;

namespace Raft.Benchmarks.Disturbances;

/// <summary>Agents of the busy user, each at its own address.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _running = [];

    public List<WatchingAgent> Agents { get; } = [];

    /// <summary>Starts the agents at 1,000 per second, and waits until all of them watch.</summary>
    /// <param name="network">The second byte of their addresses.</param>
    public async Task JoinAsync(Scene scene, int size, byte network, CancellationToken end)
    {
        foreach (var numbers in Enumerable.Range(0, size).Chunk((int)PollInterval.TotalMilliseconds))
        {
            var agents = numbers.Select(number => new WatchingAgent(scene, User.Busy.OnMachine(network, number))).ToList();
            Agents.AddRange(agents);
            _running.AddRange(agents.Select(agent => agent.RunAsync(_end.Token)));
            await Task.Delay(PollInterval, end);
        }

        await WaitForAllAsync(static agent => agent.IsWatching, end);
    }

    public async Task WaitForAllAsync(Predicate<WatchingAgent> condition, CancellationToken end)
    {
        for (; !Agents.TrueForAll(condition); await Task.Delay(PollInterval, end))
            await (_running.Find(static agent => agent.IsFaulted) ?? Task.CompletedTask); // reports a fault of the generator
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }
}
