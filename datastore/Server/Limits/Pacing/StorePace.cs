// SPDX-License-Identifier: Apache-2.0

using Raft.Storage;

namespace Raft.Server.Limits.Pacing;

/// <summary>
/// The one budget for a member's work on its whole store: hashes, backups, exports, key counts and history compaction. While clients
/// suffer, all jobs together get a part of the CPU time. Otherwise, they run at full speed. Thread-safe.
/// </summary>
/// <remarks>
/// A job works for a slice, and then pays for it by moving a common point in time forward. It pauses until that point, so the jobs take
/// turns in the order of their slices. The time for which a slice has waited for a core or the disk counts as a pause.
/// </remarks>
/// <param name="hasQueue">Returns whether requests are queuing.</param>
internal sealed class StorePace(Func<bool> hasQueue, Limit limit, TimeProvider time)
{
    /// <summary>The time for which a job yields to clients by default. It then runs at full speed, because it keeps a view open.</summary>
    public static readonly TimeSpan YieldTime = TimeSpan.FromMinutes(20);

    /// <summary>The part of the budget that a backup takes while requests are queuing.</summary>
    private const double BackupFraction = 0.1;

    /// <summary>By default, etcdctl waits for 5 s.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Keeps a single slow read from stalling all jobs.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>The unused time that jobs may make up for. Timers are late by about as much as a slice takes.</summary>
    private static readonly TimeSpan CreditMax = TimeSpan.FromMilliseconds(4);

    private readonly Lock _lock = new();
    private readonly long _created = time.GetTimestamp();

    private TimeSpan _paidUntil;

    /// <summary>The CPU time of all jobs in one second of this object's life, and in the second before.</summary>
    private (long Second, TimeSpan Cpu, TimeSpan Previous) _recent;

    public ClientDelay Delay { get; } = new(time);

    /// <summary>The CPU time of all jobs in the last full second, in percent of a core.</summary>
    public long UsedPercent => (long)(100 * AddRecent(TimeSpan.Zero).TotalSeconds);

    /// <summary>A client's job yields for less than half of its timeout, and not at all within a short one.</summary>
    public static TimeSpan GetYieldTime(TimeSpan? timeout) =>
        timeout is { } limit ? Min(Max(limit - ShortTimeout, TimeSpan.Zero) / 2, YieldTime) : YieldTime;

    /// <param name="yieldTime">How long the job yields to clients.</param>
    public StoreJob Begin(TimeSpan yieldTime, CancellationToken cancellation) => new(Pay, ThreadClock.Read, yieldTime, time, cancellation);

    /// <summary>Begins a job that leaves most of the budget unused while requests are queuing, because backups are frequent.</summary>
    public StoreJob BeginBackup(CancellationToken cancellation) =>
        new(slice => Pay(slice, BackupFraction), ThreadClock.Read, YieldTime, time, cancellation);

    /// <summary>Pays for a slice of work that has just ended. Returns the pause before the job's next slice.</summary>
    public TimeSpan Pay(WorkSlice slice) => Pay(slice, fractionWithQueue: 1);

    /// <summary>Pays for a slice that has blocked the event loop, and calls back after the pause.</summary>
    public void Resume(TimeSpan work, Action resume) => _ = Task.Delay(Pay(new(work, work)), time)
        .ContinueWith(_ => resume(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    private TimeSpan Pay(WorkSlice slice, double fractionWithQueue)
    {
        Delay.AddWork(slice.Elapsed);
        AddRecent(slice.Cpu);
        var isQueuing = hasQueue();
        if (!isQueuing && !Delay.IsRaised)
        {
            return TimeSpan.Zero;
        }

        lock (_lock)
        {
            var (now, cost) = (time.GetElapsedTime(_created), slice.Cpu * 100 / limit.Capacity);
            _paidUntil = Min(Max(_paidUntil, now - slice.Elapsed - CreditMax) + cost, now + PauseMax);
            var restraint = isQueuing ? (cost / fractionWithQueue) - cost : TimeSpan.Zero;
            var pause = Min(Max(_paidUntil - now + restraint, TimeSpan.Zero), PauseMax);
            limit.AddWait(pause);
            return pause;
        }
    }

    /// <summary>Adds CPU time to the current second, and returns that of the previous one.</summary>
    private TimeSpan AddRecent(TimeSpan cpu)
    {
        lock (_lock)
        {
            var second = (long)time.GetElapsedTime(_created).TotalSeconds;
            _recent = second == _recent.Second
                ? _recent with { Cpu = _recent.Cpu + cpu }
                : (second, cpu, second == _recent.Second + 1 ? _recent.Cpu : TimeSpan.Zero);
            return _recent.Previous;
        }
    }
}
