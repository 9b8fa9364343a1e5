// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits.Pacing;
using Raft.Serving;

namespace Raft.Server.Upkeep;

/// <summary>Refines the summary of the keys, and measures the size in use after a start and after each installed snapshot.</summary>
internal static class KeyCounting
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The longest wait for the replay of the log. Without a quorum, it never ends.</summary>
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(5);

    /// <param name="isReplaying">Whether the member is still replaying its log after the start. A scan would slow that down.</param>
    public static async Task RunAsync(
        ConcurrentStore store, StorePace pace, Func<bool> isReplaying, TimeProvider time, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, time);
        for (var started = time.GetTimestamp(); isReplaying() && time.GetElapsedTime(started) < ReplayTimeout;)
        {
            await timer.WaitForNextTickAsync(stop);
        }

        var job = pace.Begin(yieldTime: TimeSpan.MaxValue, stop);
        do
        {
            // A step does not yield, because it retains the commits that it misses.
            for (var hasWork = store.Summaries.NeedsRefinement; hasWork;)
            {
                hasWork = await job.RunAsync(() => store.Summaries.Refine(stop.ThrowIfCancellationRequested));
            }

            if (store.Live is { Bytes: null } live)
            {
                await job.RunAsync(() => live.Scan(job.Yield));
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
    }
}
