// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Pacing;

/// <summary>
/// The one budget for a member's work on its whole store: hashes, backups, exports, key counts and history compaction. While clients send
/// requests, all jobs together get a share of the time. Otherwise, they run at full speed. Thread-safe.
/// </summary>
/// <remarks>
/// A job works for a slice, and then pays for it by moving a common point in time forward. It pauses until that point, so the jobs take
/// turns in the order of their slices.
/// </remarks>
/// <param name="getLoad">Returns the number of writes and reads so far, and whether the event loop is under load.</param>
internal sealed class StorePace(Func<(long Requests, bool IsUnderLoad)> getLoad, int processors, TimeProvider time)
{
    /// <summary>The time for which a job yields to clients by default. It then runs at full speed, because it keeps a view open.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    private const double SharePerProcessor = 0.25;

    /// <summary>The part of the budget that a backup takes from a busy member.</summary>
    private const double BackupFraction = 0.1;

    private const int BusyRequestsPerSecond = 500;

    /// <summary>By default, etcdctl waits for 5 s.</summary>
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);

    /// <summary>Keeps a single slow read from stalling all jobs.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>The unused time that jobs may make up for. Timers are late by about as much as a slice takes.</summary>
    private static readonly TimeSpan CreditMax = TimeSpan.FromMilliseconds(4);

    private readonly Lock _lock = new();
    private readonly long _created = time.GetTimestamp();
    private readonly double _share = SharePerProcessor * Math.Clamp(processors, 2, 20);

    private TimeSpan _paidUntil;
    private (TimeSpan Start, long Requests) _window;
    private double _requestsPerSecond;

    /// <summary>A client's job yields for less than half of its timeout, and not at all within a short one.</summary>
    public static TimeSpan GetPatience(TimeSpan? timeout) =>
        timeout is { } limit ? Min(Max(limit - ShortTimeout, TimeSpan.Zero) / 2, Patience) : Patience;

    /// <param name="patience">How long the job yields to clients.</param>
    public StoreJob Begin(TimeSpan patience, CancellationToken cancellation) => new(Pay, patience, time, cancellation);

    /// <summary>Begins a job that leaves most of the budget unused while the member is busy, because backups are frequent.</summary>
    public StoreJob BeginBackup(CancellationToken cancellation) => new(work => Pay(work, BackupFraction), Patience, time, cancellation);

    /// <summary>Pays for a slice of work that has just ended. Returns the pause before the job's next slice.</summary>
    public TimeSpan Pay(TimeSpan work) => Pay(work, fractionWhileBusy: 1);

    /// <summary>Pays for a slice of a job that has no thread of its own, and calls it back after the pause.</summary>
    public void Resume(TimeSpan work, Action resume) => _ = Task.Delay(Pay(work), time)
        .ContinueWith(_ => resume(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    private TimeSpan Pay(TimeSpan work, double fractionWhileBusy)
    {
        lock (_lock)
        {
            var (now, (requests, isUnderLoad)) = (time.GetElapsedTime(_created), getLoad());
            if (now - _window.Start >= Window)
            {
                _requestsPerSecond = (requests - _window.Requests) / (now - _window.Start).TotalSeconds;
                _window = (now, requests);
            }

            if (_requestsPerSecond == 0 && requests == _window.Requests)
            {
                return TimeSpan.Zero;
            }

            var cost = work / _share;
            _paidUntil = Min(Max(_paidUntil, now - work - CreditMax) + cost, now + PauseMax);
            var isBusy = isUnderLoad || _requestsPerSecond >= BusyRequestsPerSecond;
            var restraint = isBusy ? (cost / fractionWhileBusy) - cost : TimeSpan.Zero;
            return Min(Max(_paidUntil - now + restraint, TimeSpan.Zero), PauseMax);
        }
    }
}
