// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits.Pacing;

/// <summary>
/// Wakes the watch streams that only wide changes have reached, so that a fleet delays neither other streams nor writes. While a stream
/// waits, its further events join the same message. Thread-safe.
/// </summary>
/// <remarks>
/// One work item wakes a group of streams, and then goes to the end of the thread pool's queue. Until it returns, the pool is busy with the
/// fleet. A short burst of that harms no write. A fleet that keeps the pool busy for longer competes with writes for the CPU, so it gets
/// only a share of the time while writes are in flight. Its pace never depends on their progress, which is that of the disk.
/// </remarks>
internal sealed class FleetQueue : IDisposable
{
    /// <summary>The part of the time during which the fleet may keep the pool busy while writes are in flight.</summary>
    public const double Share = 0.25;

    /// <summary>Streams of one group can share a packet. A write passes through the thread pool's queue about ten times.</summary>
    public static readonly int GroupSize = 4 * Environment.ProcessorCount;

    /// <summary>The sending time that a fleet can save up. It is enough for one change to a few thousand streams.</summary>
    public static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    /// <summary>No stream is held back for longer. If writes alone fill the pool, each group is slow, and uses up the share.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiting = [];
    private readonly Action<Action> _queueWork;
    private readonly Limit _limit;
    private readonly TimeProvider _time;
    private readonly Action _wakeGroup;
    private readonly ITimer _pause;

    private Activity _activity;
    private bool _hasWritesInFlight;

    /// <summary>The sending time that was left at <see cref="_settledAt"/>. It is between minus and plus <see cref="Burst"/>.</summary>
    private TimeSpan _credit = Burst;

    private long _settledAt;

    /// <param name="queueWork">Adds an action to the end of the thread pool's queue.</param>
    /// <param name="limit">Gets the waits.</param>
    public FleetQueue(Action<Action> queueWork, Limit limit, TimeProvider time)
    {
        (_queueWork, _limit, _time, _wakeGroup) = (queueWork, limit, time, WakeGroup);
        _settledAt = time.GetTimestamp();
        _pause = time.CreateTimer(_ => EndPause(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private enum Activity
    {
        /// <summary>No stream is waiting.</summary>
        Idle,

        /// <summary>The work item is in the pool's queue.</summary>
        Sending,

        /// <summary>Streams are waiting, and the timer is running.</summary>
        Paused,
    }

    /// <summary>How much of its share the fleet has used lately, from 0 to 1.</summary>
    public double UsedPart
    {
        get
        {
            lock (_lock)
            {
                Settle();
                return Math.Min(1, 1 - (_credit / Burst));
            }
        }
    }

    /// <summary>Returns an action that calls the given one when it is the stream's turn. Repeated calls are coalesced.</summary>
    /// <param name="wake">Must not block.</param>
    public Action Defer(Action wake)
    {
        var waiter = new Waiter(wake);
        return () => Add(waiter);
    }

    /// <summary>Call this after each iteration of the event loop.</summary>
    public void Observe(bool hasWritesInFlight)
    {
        lock (_lock)
        {
            _hasWritesInFlight = hasWritesInFlight;
            if (!hasWritesInFlight && _activity == Activity.Paused)
                StartSending();
        }
    }

    public void Dispose() => _pause.Dispose();

    private void Add(Waiter waiter)
    {
        lock (_lock)
        {
            if (waiter.QueuedAt is not null)
                return;
            waiter.QueuedAt = _time.GetTimestamp();
            _waiting.Enqueue(waiter);
            if (_activity == Activity.Idle)
                StartSending();
        }
    }

    private void EndPause()
    {
        lock (_lock)
        {
            if (_activity == Activity.Paused)
                StartSending();
        }
    }

    private void StartSending()
    {
        Settle();
        _activity = Activity.Sending;
        _queueWork(_wakeGroup);
    }

    private void WakeGroup()
    {
        lock (_lock)
        {
            Settle();
            if (!_waiting.TryPeek(out var oldest))
            {
                _activity = Activity.Idle;
            }
            else if (FindPause(oldest) is { Ticks: > 0 } pause)
            {
                _activity = Activity.Paused;
                _pause.Change(pause + TimerResolution, Timeout.InfiniteTimeSpan);
            }
            else
            {
                WakeOldest();
                _queueWork(_wakeGroup);
            }
        }
    }

    private TimeSpan FindPause(Waiter oldest)
    {
        if (!_hasWritesInFlight)
            return TimeSpan.Zero;
        var untilCredit = -_credit / Share;
        var untilOverdue = DelayMax - GetWait(oldest);
        return untilCredit < untilOverdue ? untilCredit : untilOverdue;
    }

    private void WakeOldest()
    {
        var waited = TimeSpan.Zero;
        for (var count = 0; count < GroupSize && _waiting.TryDequeue(out var waiter); count++)
        {
            waited += GetWait(waiter);
            waiter.QueuedAt = null;
            waiter.Wake();
        }

        _limit.AddWait(waited);
    }

    private TimeSpan GetWait(Waiter waiter) => _time.GetElapsedTime(waiter.QueuedAt!.Value, _settledAt);

    /// <summary>Brings the credit up to date. Call this before the activity changes.</summary>
    private void Settle()
    {
        var now = _time.GetTimestamp();
        var elapsed = _time.GetElapsedTime(_settledAt, now);
        var spent = _activity == Activity.Sending ? elapsed : TimeSpan.Zero;
        var credit = _credit + (elapsed * Share) - spent;
        _credit = TimeSpan.FromTicks(Math.Clamp(credit.Ticks, -Burst.Ticks, Burst.Ticks));
        _settledAt = now;
    }

    private sealed class Waiter(Action wake)
    {
        public Action Wake => wake;

        /// <summary>Null unless the stream is in the queue.</summary>
        public long? QueuedAt { get; set; }
    }
}
