// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Server.Pacing;

/// <summary>
/// Wakes the watch streams that only wide changes have reached, so that a fleet delays neither other streams nor writes. While a stream
/// waits, its further events join the same message. Thread-safe.
/// </summary>
/// <remarks>
/// One work item wakes a group of streams, and then goes to the end of the thread pool's queue. While writes are in flight, each applied
/// batch permits only a fraction of the waiting streams.
/// </remarks>
internal sealed class FleetQueue : IDisposable
{
    /// <summary>
    /// The applied batches within which every waiting stream is woken. With a fixed number of streams per batch, a large fleet would fall
    /// seconds behind constant writes, although the CPU is idle while they wait for the disk.
    /// </summary>
    public const int BatchesPerRound = 32;

    /// <summary>Streams of one group can share a packet. A write passes through the thread pool's queue about ten times.</summary>
    public static readonly int GroupSize = 4 * Environment.ProcessorCount;

    /// <summary>Writes that make no progress for this long lack a quorum or a disk, so holding back the streams does not help.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Queue<Place> _waiting = [];
    private readonly Action<Action> _queueWork;
    private readonly Action _wakeGroup;
    private readonly ITimer _stallTimer;

    private LogIndex _applied;
    private bool _hasWritesInFlight;
    private bool _isGroupQueued;
    private Hold _hold;

    /// <summary>The most streams that have waited since the queue was last empty.</summary>
    private int _longest;

    private long _wokenSinceBatch;

    /// <param name="queueWork">Adds an action to the end of the thread pool's queue.</param>
    public FleetQueue(Action<Action> queueWork, TimeProvider time)
    {
        (_queueWork, _wakeGroup) = (queueWork, WakeGroup);
        _stallTimer = time.CreateTimer(_ => HandleStall(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Whether the queue has waited for the next applied batch.</summary>
    private enum Hold
    {
        None,
        Waiting,
        Stalled,
    }

    /// <summary>Returns an action that calls the given one when it is the stream's turn. Repeated calls are coalesced.</summary>
    /// <param name="wake">Must not block.</param>
    public Action Defer(Action wake)
    {
        var place = new Place(wake);
        return () => Add(place);
    }

    /// <summary>Reports the progress of the log. Call this after each iteration of the event loop.</summary>
    public void Observe(LogIndex applied, LogIndex last)
    {
        lock (_lock)
        {
            if (applied != _applied)
                (_applied, _wokenSinceBatch, _hold) = (applied, 0, Hold.None);
            _hasWritesInFlight = applied < last;
            Continue();
        }
    }

    public void Dispose() => _stallTimer.Dispose();

    private void Add(Place place)
    {
        lock (_lock)
        {
            if (place.IsQueued)
                return;
            place.IsQueued = true;
            _waiting.Enqueue(place);
            _longest = Math.Max(_longest, _waiting.Count);
            Continue();
        }
    }

    private void Continue()
    {
        if (_isGroupQueued || _waiting.Count == 0)
            return;

        if (!_hasWritesInFlight || _hold == Hold.Stalled || _wokenSinceBatch * BatchesPerRound < _longest)
        {
            _isGroupQueued = true;
            _queueWork(_wakeGroup);
        }
        else if (_hold == Hold.None)
        {
            _hold = Hold.Waiting;
            _stallTimer.Change(StallTime, Timeout.InfiniteTimeSpan);
        }
    }

    private void WakeGroup()
    {
        lock (_lock)
        {
            for (var count = 0; count < GroupSize && _waiting.TryDequeue(out var place); count++, _wokenSinceBatch++)
            {
                place.IsQueued = false;
                place.Wake();
            }

            _longest = _waiting.Count == 0 ? 0 : _longest;
            _isGroupQueued = false;
            Continue();
        }
    }

    private void HandleStall()
    {
        lock (_lock)
        {
            _hold = _hold == Hold.Waiting ? Hold.Stalled : _hold;
            Continue();
        }
    }

    private sealed class Place(Action wake)
    {
        public Action Wake => wake;

        public bool IsQueued { get; set; }
    }
}
