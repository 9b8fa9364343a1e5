// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Admission;

/// <summary>
/// Runs expensive reads on dedicated threads and limits their concurrency. If these reads ran on the thread pool, a few clients could delay
/// all other requests, including health checks and peer traffic.
/// </summary>
/// <param name="scansMax">The number of concurrent scans that fit into memory.</param>
/// <param name="getCommitIndex">Shows whether there are writes, for which the reads then leave one core.</param>
internal sealed class ExpensiveReadLimiter(int scansMax, Func<ulong> getCommitIndex, TimeProvider time)
{
    /// <summary>
    /// The maximum number of concurrent expensive reads. Several are allowed per core, so that a single long-running read cannot block the
    /// rest.
    /// </summary>
    public static readonly int ReadsMax = 4 * Environment.ProcessorCount;

    /// <summary>After this time, a read no longer keeps the next one from starting.</summary>
    private static readonly TimeSpan CoreTimeMax = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RecentTime = TimeSpan.FromSeconds(1);

    private readonly WeightedTurns _slots = new(Math.Min(ReadsMax, scansMax));
    private readonly WeightedTurns _cores = new(Math.Max(1, Environment.ProcessorCount - 1));
    private readonly Lock _lock = new();
    private ulong _commitIndex;
    private long? _committedAt;

    /// <summary>Runs the read as soon as a slot is free and it is the user's turn.</summary>
    /// <exception cref="OperationCanceledException">The client canceled the call while the read was queued.</exception>
    public async Task<T> RunAsync<T>(string user, Func<T> read, CancellationToken cancellation)
    {
        using var slot = await _slots.TakeAsync(user, cost: 1, cancellation);
        Task<T> running;
        using (HasRecentWrites() ? await _cores.TakeAsync(user, cost: 1, cancellation) : default)
        {
            running = Task.Factory.StartNew(read, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            await ((Task)running).WaitAsync(CoreTimeMax, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await running;
    }

    private bool HasRecentWrites()
    {
        lock (_lock)
        {
            if (getCommitIndex() is var index && index != _commitIndex)
            {
                (_commitIndex, _committedAt) = (index, time.GetTimestamp());
            }

            return _committedAt is { } committed && time.GetElapsedTime(committed) < RecentTime;
        }
    }
}
