// SPDX-License-Identifier: Apache-2.0

using Raft.Client;

namespace Raft.Transport.Connections;

/// <summary>
/// Exponential backoff with jitter between connection attempts. <see cref="Skip"/> cancels the current delay when the peer is known to be
/// available.
/// </summary>
internal sealed class ReconnectBackoff(ExponentialBackoff backoff) : IDisposable
{
    private readonly SemaphoreSlim _skipped = new(0, 1);
    private int _failures;

    /// <summary>Resets the delay to its minimum.</summary>
    public void Reset() => _failures = 0;

    /// <summary>Cancels the current delay, or skips the next delay if none is in progress.</summary>
    public void Skip()
    {
        try
        {
            _skipped.Release();
        }
        catch (Exception error) when (error is SemaphoreFullException or ObjectDisposedException)
        {
            // A skip is already pending, or this instance has been disposed.
        }
    }

    public void Dispose() => _skipped.Dispose();

    /// <summary>Waits before the next attempt.</summary>
    public async Task DelayAsync(CancellationToken cancellation)
    {
        var delay = backoff.GetRandomDelay(_failures);
        _failures++;
        if (await _skipped.WaitAsync(delay, cancellation).ConfigureAwait(false))
        {
            _failures = 0;
        }
    }
}
