// SPDX-License-Identifier: Apache-2.0

namespace Raft.Transport.Connections;

/// <summary>
/// Exponential backoff with jitter between connection attempts. <see cref="Skip"/> cancels the current delay when the peer is known to be
/// available.
/// </summary>
internal sealed class ReconnectBackoff(TimeSpan min, TimeSpan max) : IDisposable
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
        var factor = Math.Pow(2, Math.Min(_failures++, 20));
        var longest = TimeSpan.FromTicks((long)Math.Min(max.Ticks, min.Ticks * factor));
#pragma warning disable CA5394 // The jitter is not relevant to security.
        var delay = longest * (0.5 + (Random.Shared.NextDouble() / 2));
#pragma warning restore CA5394
        if (await _skipped.WaitAsync(delay, cancellation).ConfigureAwait(false))
        {
            _failures = 0;
        }
    }
}
