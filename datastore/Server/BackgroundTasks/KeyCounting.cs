// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>Counts the keys and the size in use after a start and after each installed snapshot, while the member serves.</summary>
internal static class KeyCounting
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The scan alternately runs and pauses for this long, which leaves CPU time and disk bandwidth for requests.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(10);

    public static async Task RunAsync(ConcurrentStore store, TimeProvider time, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            if (store.Keys is { Count: null } keys)
            {
                await Task.Factory.StartNew(() => Scan(keys.Scan, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }

            if (store.Live is { Bytes: null } live)
            {
                await Task.Factory.StartNew(() => Scan(live.Scan, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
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
