// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Connections.Accepting;

/// <summary>
/// Counts the ports that still accept connections, and the accepted connections that wait for a thread. The rest of the server cannot see
/// these yet. Thread-safe.
/// </summary>
internal sealed class Arrivals
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>It starts at 1, for the call of <see cref="WaitForEndAsync"/>.</summary>
    private int _count = 1;

    public void Add() => Interlocked.Increment(ref _count);

    public void Remove()
    {
        if (Interlocked.Decrement(ref _count) == 0)
            _ended.SetResult();
    }

    /// <summary>Waits until no further connection can appear. Call it once.</summary>
    public async Task WaitForEndAsync(CancellationToken timeout)
    {
        Remove();
        await _ended.Task.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
