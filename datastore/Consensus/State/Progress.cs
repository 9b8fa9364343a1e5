// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>How the leader sends entries to a member (etcd raft, <c>tracker/state.go</c>).</summary>
internal enum ReplicationState
{
    /// <summary>The leader is searching for the last matching entry and sends one append request at a time.</summary>
    Probe,

    /// <summary>
    /// The logs match. The leader sends requests without waiting for responses (pipelining; Raft thesis, §10.2.1).
    /// </summary>
    Replicate,

    /// <summary>The leader is sending a snapshot. The member receives only heartbeats until it has installed the snapshot.</summary>
    Snapshot,
}

/// <summary>
/// Tracks one member's replication progress on the leader (nextIndex and matchIndex in the Raft paper, figure 2) and provides flow control
/// for append requests. Modeled on <c>tracker/progress.go</c> in etcd raft.
/// </summary>
internal sealed class Progress(MemberId id, LogIndex next)
{
    // A ring buffer with the last index and the size of each append request in flight, oldest first.
    private (LogIndex Last, long Bytes)[] _inFlight = new (LogIndex, long)[8];
    private int _oldest;
    private int _inFlightCount;
    private long _inFlightBytes;

    // In the Probe state, whether a request is in flight or probing is paused.
    private bool _isProbeSent;

    // State that DetectLosses carries from one heartbeat interval to the next.
    private bool _hasRespondedToHeartbeat;
    private LogIndex _previousMatch;

    // Value of Match at the previous call of MeasureStarvation.
    private LogIndex _measuredMatch;

    // Value of RecentlyActive at the last quorum check.
    private bool _wasActive;

    public MemberId Id { get; } = id;

    public bool IsVoter { get; set; }

    /// <summary>
    /// Highest index up to which the member's durable log is known to match the leader's log. It never decreases for a voter.
    /// </summary>
    public LogIndex Match { get; private set; }

    /// <summary>Index of the next entry to send. Always greater than <see cref="Match"/>.</summary>
    public LogIndex Next { get; private set; } = next;

    public ReplicationState State { get; private set; }

    /// <summary>Whether the member has responded since the last quorum check.</summary>
    public bool RecentlyActive { get; set; }

    /// <summary>
    /// Whether the member has responded in the current or previous check-quorum interval. Unlike <see cref="RecentlyActive"/>, this value
    /// is not cleared at each check.
    /// </summary>
    public bool IsActive => RecentlyActive || _wasActive;

    /// <summary>The report in the member's latest heartbeat response, if any.</summary>
    public HealthReport? Health { get; set; }

    public Ailment Ailment => Health?.Ailment ?? Ailment.None;

    /// <summary>Whether the member could take part in a working quorum under another leader.</summary>
    public bool IsFit => IsVoter && IsActive && (!Ailment.IsOwn() || Ailment == Ailment.SlowDisk);

    /// <summary>The number of ticks for which the member has lacked entries, although it was not busy with any.</summary>
    public int StarvedTicks { get; private set; }

    /// <summary>The latest ReadIndex round that the member has confirmed.</summary>
    public ulong ReadRound { get; set; }

    /// <summary>Highest commit index sent to the member, capped at the last entry sent.</summary>
    public LogIndex SentCommit { get; private set; }

    /// <summary>Highest commit index that the member has reported as durable.</summary>
    public LogIndex DurableCommit { get; private set; }

    /// <summary>
    /// Whether an append request may have been lost. If so, the leader sends another request, even an empty one, which the member rejects
    /// if it is missing earlier entries.
    /// </summary>
    public bool NeedsLossCheck { get; private set; }

    /// <summary>
    /// Ticks since the snapshot was delivered, or -1 if it has not been delivered. Only valid in
    /// <see cref="ReplicationState.Snapshot"/>.
    /// </summary>
    public int TicksSinceSnapshot { get; set; }

    /// <summary>The number of snapshot transfers that have failed since the last one was delivered.</summary>
    public int FailedSnapshots { get; set; }

    /// <summary>The number of ticks until the leader may send another snapshot.</summary>
    public int SnapshotPause { get; set; }

    /// <summary>The number of ticks that the latest snapshot transfer has taken.</summary>
    public int TransferTicks { get; set; }

    /// <summary>Whether the member has received a snapshot, and has not caught up since.</summary>
    public bool IsCatchingUpFromSnapshot { get; set; }

    /// <summary>The number of snapshots in a row after which the log has moved on faster than the member.</summary>
    public int WastedSnapshots { get; set; }

    /// <summary>The part of the spare log that is being sent to the member.</summary>
    public RaftLog? Loaded { get; set; }

    public bool IsLoading { get; set; }

    public bool CanSend(ConsensusOptions options) => State switch
    {
        ReplicationState.Probe => !_isProbeSent,
        ReplicationState.Replicate => _inFlightCount < options.AppendsInFlightMax && _inFlightBytes < options.AppendBytesInFlightMax,
        _ => false,
    };

    /// <summary>Records an append request with entries up to <paramref name="last"/> and the leader's commit index.</summary>
    public void RecordSent(LogIndex last, long bytes, LogIndex commit)
    {
        // The member cannot advance its commit index beyond the last entry that it has received.
        SentCommit = LogIndex.Max(SentCommit, LogIndex.Min(commit, last));
        NeedsLossCheck = false;
        if (State == ReplicationState.Probe)
        {
            _isProbeSent = true;
        }
        else if (last >= Next)
        {
            Next = last.Next;
            Push(last, bytes);
            if (Next > Loaded?.Last.Index)
                Loaded = null;
        }
    }

    /// <summary>Records that the member's durable log matches up to an index.</summary>
    /// <returns>Whether <see cref="Match"/> has increased.</returns>
    public bool Acknowledge(LogIndex index)
    {
        while (_inFlightCount > 0 && _inFlight[_oldest].Last <= index)
            Pop();
        var hasIncreased = index > Match;
        if (hasIncreased)
            Match = index;
        if (Next <= Match)
            Next = Match.Next;
        return hasIncreased;
    }

    public void RecordDurableCommit(LogIndex index) => DurableCommit = LogIndex.Max(DurableCommit, index);

    public void BecomeReplicate()
    {
        Enter(ReplicationState.Replicate);
        Next = Match.Next;
    }

    /// <summary>Starts probing backwards from <paramref name="next"/> for the last matching entry.</summary>
    public void BecomeProbe(LogIndex next)
    {
        Enter(ReplicationState.Probe);
        Next = LogIndex.Max(next, Match.Next);
        SentCommit = LogIndex.Min(SentCommit, Match);
    }

    public void BecomeSnapshot()
    {
        Enter(ReplicationState.Snapshot);
        (TicksSinceSnapshot, TransferTicks, Loaded) = (-1, 0, null);
    }

    /// <summary>Delays the next probe until the member has responded to a heartbeat.</summary>
    public void PauseProbing() => _isProbeSent = true;

    /// <summary>
    /// Resets the progress of a learner whose disk was replaced. This is unsafe for a voter, because entries may have been committed based
    /// on its acknowledgements.
    /// </summary>
    public void Reset(LogIndex next)
    {
        Match = LogIndex.Zero;
        SentCommit = LogIndex.Zero;
        BecomeProbe(next);
    }

    public void RecordHeartbeatResponse()
    {
        RecentlyActive = true;
        _hasRespondedToHeartbeat = true;
    }

    /// <summary>
    /// Detects requests that were probably lost. Call this once per heartbeat interval. A probe may have been lost if the member has
    /// responded to a heartbeat, but is not busy with the probe; append requests may have been lost if <see cref="Match"/> has not changed
    /// for an interval.
    /// </summary>
    public void DetectLosses(LogIndex last)
    {
        if (_hasRespondedToHeartbeat && Health is not { IsWriting: true })
            _isProbeSent = false;
        NeedsLossCheck = State == ReplicationState.Replicate && Match < last && Match == _previousMatch;
        _hasRespondedToHeartbeat = false;
        _previousMatch = Match;
    }

    /// <summary>Updates <see cref="StarvedTicks"/>. Call this once per tick. A snapshot may take any time, so it does not count.</summary>
    public void MeasureStarvation(LogIndex last)
    {
        var isStarved = Match < last && Match == _measuredMatch && State != ReplicationState.Snapshot && Health is { IsWriting: false };
        StarvedTicks = isStarved ? StarvedTicks + 1 : 0;
        _measuredMatch = Match;
    }

    /// <summary>Starts a new check-quorum interval.</summary>
    public void StartActivityPeriod()
    {
        _wasActive = RecentlyActive;
        RecentlyActive = false;
    }

    private void Enter(ReplicationState state)
    {
        State = state;
        _isProbeSent = false;
        NeedsLossCheck = false;
        _oldest = 0;
        _inFlightCount = 0;
        _inFlightBytes = 0;
    }

    private void Push(LogIndex last, long bytes)
    {
        if (_inFlightCount == _inFlight.Length)
        {
            var larger = new (LogIndex, long)[_inFlight.Length * 2];
            for (var i = 0; i < _inFlightCount; i++)
                larger[i] = _inFlight[(_oldest + i) % _inFlight.Length];
            _inFlight = larger;
            _oldest = 0;
        }

        _inFlight[(_oldest + _inFlightCount++) % _inFlight.Length] = (last, bytes);
        _inFlightBytes += bytes;
    }

    private void Pop()
    {
        _inFlightBytes -= _inFlight[_oldest].Bytes;
        _oldest = (_oldest + 1) % _inFlight.Length;
        _inFlightCount--;
    }
}
