// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>The part of a limit's capacity that one call holds. It can grow and shrink. Not thread-safe.</summary>
internal sealed class Permit(FairLimiter limiter, Caller? caller) : IDisposable
{
    /// <summary>How often a waiting call looks for clients that have stopped reading. A call that gets its turn sooner ends none.</summary>
    public static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The interval after a send has been ended. It is short, because that memory can go to a call further ahead.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(10);

    public Limit Limit => limiter.Limit;

    public Caller? Caller => caller;

    /// <summary>Only the limiter changes it, under its lock.</summary>
    public long Amount { get; internal set; }

    /// <summary>Takes more if that needs no wait. Always succeeds if no other permit holds anything.</summary>
    public bool TryGrow(long amount) => amount <= 0 || limiter.TryGrow(this, amount);

    /// <summary>Takes more for something that the call can do without, if no other call is likely to miss it.</summary>
    public bool TryGrowIntoSpare(long amount) => amount <= 0 || limiter.TryGrowIntoSpare(this, amount);

    /// <summary>Takes more at the call's turn, and ends the stalled sends that are in its way. Returns false on timeout.</summary>
    /// <param name="isTimeoutPerMove">Whether the timeout starts again whenever the queue moves.</param>
    /// <param name="waited">How long the call has already waited for this memory in another queue.</param>
    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public async ValueTask<bool> GrowAsync(
        long amount, TimeSpan timeout, TimeProvider time, CancellationToken cancellation, bool isTimeoutPerMove = false,
        TimeSpan waited = default)
    {
        if (TryGrow(amount))
            return true;
        return await limiter.WaitAsync(this, amount, WatchAsync, cancellation);

        async Task WatchAsync(Task turn)
        {
            var started = time.GetTimestamp();
            var releases = limiter.Releases;
            var interval = waited < StallCheckInterval ? StallCheckInterval - waited : TimeSpan.Zero;
            while (waited + time.GetElapsedTime(started) < timeout)
            {
                await turn.WaitAsync(interval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (turn.IsCompleted || cancellation.IsCancellationRequested)
                    return;

                var hasEndedSends = EndStalledSends(time.GetTimestamp());
                interval = hasEndedSends ? RecheckInterval : StallCheckInterval;
                if (isTimeoutPerMove && limiter.Releases != releases)
                {
                    started = time.GetTimestamp();
                    releases = limiter.Releases;
                }
            }
        }
    }

    public void Release(long amount)
    {
        if (amount > 0)
            limiter.Release(this, amount);
    }

    public void Dispose() => Release(Amount);

    /// <summary>Ends the calls that <see cref="StalledSends"/> chooses, outside the limiter's lock. Returns whether any ended.</summary>
    private bool EndStalledSends(long now)
    {
        List<Caller> ended = [];
        foreach (var stalled in limiter.FindStalled(this, now))
        {
            if (stalled.Limits.TryEndSends())
                ended.Add(stalled);
        }

        ended.ForEach(Limit.Refuse);
        return ended.Count > 0;
    }
}
