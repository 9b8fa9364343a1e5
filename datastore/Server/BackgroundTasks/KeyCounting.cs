// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>Refines the summary of the keys, and measures the size in use after a start and after each installed snapshot.</summary>
internal static class KeyCounting
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The scan alternately runs and pauses for this long, which leaves CPU time and disk bandwidth for requests.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest wait for the replay of the log. Without a quorum, it never ends.</summary>
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(5);

    /// <param name="isReplaying">Whether the member is still replaying its log after the start. A scan would slow that down.</param>
    public static async Task RunAsync(ConcurrentStore store, Func<bool> isReplaying, TimeProvider time, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, time);
        for (var started = time.GetTimestamp(); isReplaying() && time.GetElapsedTime(started) < ReplayTimeout;)
        {
            await timer.WaitForNextTickAsync(stop);
        }

        do
        {
            if (store.Summaries.NeedsRefinement)
            {
                await Task.Factory.StartNew(() => Refine(store, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }

            if (store.Live is { Bytes: null } live)
            {
                await Task.Factory.StartNew(() => Scan(live.Scan, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
    }

    /// <summary>Pauses between the steps, because a paused step would retain the commits that it misses.</summary>
    private static void Refine(ConcurrentStore store, CancellationToken stop)
    {
        for (var started = Stopwatch.GetTimestamp(); store.Summaries.Refine(stop.ThrowIfCancellationRequested);)
        {
            stop.WaitHandle.WaitOne(Slice + Stopwatch.GetElapsedTime(started));
            stop.ThrowIfCancellationRequested();
            started = Stopwatch.GetTimestamp();
        }
    }

    private static void Scan(Action<Action> scan, CancellationToken stop)
    {
        var running = Stopwatch.StartNew();
        scan(() =>
        {
            stop.ThrowIfCancellationRequested();
            if (running.Elapsed >= Slice)
            {
                stop.WaitHandle.WaitOne(Slice);
                running.Restart();
            }
        });
    }
}
