// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Admission;

/// <summary>
/// Runs expensive reads on dedicated threads and limits their concurrency. If these reads ran on the thread pool, a few clients could delay
/// all other requests, including health checks and peer traffic.
/// </summary>
/// <param name="scansMax">The number of concurrent scans that fit into memory.</param>
internal sealed class ExpensiveReadLimiter(int scansMax)
{
    /// <summary>
    /// The maximum number of concurrent expensive reads. Several are allowed per core, so that a single long-running read cannot block the
    /// rest.
    /// </summary>
    public static readonly int ReadsMax = 4 * Environment.ProcessorCount;

    private readonly WeightedTurns _slots = new(Math.Min(ReadsMax, scansMax));

    /// <summary>Runs the read as soon as a slot is free and it is the user's turn.</summary>
    /// <exception cref="OperationCanceledException">The client canceled the call while the read was queued.</exception>
    public async Task<T> RunAsync<T>(string user, Func<T> read, CancellationToken cancellation)
    {
        using var slot = await _slots.TakeAsync(user, cost: 1, cancellation);
        return await Task.Factory.StartNew(read, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }
}
