// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.Rules;
using Raft.Consensus.State;

namespace Raft.Consensus;

/// <summary>
/// The consensus module of one member (Raft paper, figure 1): a deterministic state machine with no I/O, clock or threads. Pass in ticks,
/// messages and proposals, and process the <see cref="Output"/>. Not thread-safe.
/// </summary>
/// <remarks>
/// This file contains the entry points. <c>State/RaftState.cs</c> contains the state, <c>ConsensusRules.cs</c> the safety-critical
/// decisions, and <c>Rules/</c> the algorithm, with one file for each section of the paper.
/// </remarks>
/// <example>
/// A typical caller loop, shown for a single-member cluster. <c>tests/Unit/Datastore/Consensus/ExampleTests.cs</c> compiles and runs it.
/// <code>
/// var id = new MemberId(1);
/// var consensus = new ConsensusModule(
///     new ConsensusOptions { Id = id, Random = Random.Shared.Next },
///     new RecoveredState(default, EntryId.Zero, [], LogIndex.Zero, new Configuration([id], [])));
/// consensus.Campaign();
///
/// while (consensus.HasOutput)
/// {
///     var output = consensus.TakeOutput();
///     Send(output.Messages); // need not wait for the write
///     if (output.PersistSequence > 0)
///     {
///         Write(output.HardState, output.Entries);
///         consensus.Persisted(output.PersistSequence); // can also be called later, after other inputs
///     }
///
///     foreach (var entry in output.Committed)
///         Apply(entry);
///     if (output.Committed is [.., var last])
///         consensus.Applied(last.Id.Index);
/// }
/// </code>
/// </example>
public sealed class ConsensusModule
{
    private readonly RaftState _raft;

    /// <summary>Restores a member from its durable state. It starts as a follower.</summary>
    /// <exception cref="ArgumentException">
    /// The options are invalid, or the parts of the recovered state contradict each other.
    /// </exception>
    /// <exception cref="InvariantViolationException">The recovered log is invalid.</exception>
    public ConsensusModule(ConsensusOptions options, RecoveredState recovered)
    {
        if (options.Id == MemberId.None)
            throw new ArgumentException("Id must not be 0.", nameof(options));
        if (options.HeartbeatTicks < 1 || options.ElectionTicks <= options.HeartbeatTicks)
        {
            throw new ArgumentException(
                $"HeartbeatTicks must be at least 1 and less than ElectionTicks, got {options.HeartbeatTicks} and {options.ElectionTicks}.",
                nameof(options));
        }

        if (recovered.Applied < recovered.Base.Index)
        {
            throw new ArgumentException(
                $"The applied index, {recovered.Applied}, must not precede the start of the log, {recovered.Base}.", nameof(recovered));
        }

        _raft = new RaftState(options, recovered);
        Membership.RecoverCommitIndex(_raft);
    }

    public MemberId Id => _raft.Id;

    public Role Role => _raft.Role;

    public Term Term => _raft.CurrentTerm;

    /// <summary>The current leader as known to this member, or <see cref="MemberId.None"/>.</summary>
    public MemberId Leader => _raft.LeaderId;

    public LogIndex Commit => _raft.CommitIndex;

    /// <summary>Exposes the internal state to tests.</summary>
    internal RaftState State => _raft;

    /// <summary>An immutable copy of this member's current state.</summary>
    public ConsensusStatus Status => ConsensusStatus.Create(_raft);

    /// <summary>
    /// Whether the leader defers a commit-index update until the next append request or heartbeat. If false, the leader sends the update
    /// immediately, which costs an extra message per follower.
    /// </summary>
    public bool DefersCommitUpdates
    {
        get => _raft.DefersCommitUpdates;
        set => _raft.DefersCommitUpdates = value;
    }

    /// <summary>
    /// Whether committed entries pile up faster than the state machine applies them. A follower then withholds its acknowledgements, so
    /// that the leader's flow control bounds its memory.
    /// </summary>
    public bool IsBacklogged
    {
        get => _raft.Health.IsBacklogged;
        set => _raft.Health.IsBacklogged = value;
    }

    /// <summary>Whether the store accepts no writes, and has written nothing to its files since the last tick.</summary>
    public bool IsStoreStuck
    {
        get => _raft.Health.IsStoreStuck;
        set => _raft.Health.IsStoreStuck = value;
    }

    /// <summary>The bytes that this member can store after the applied entries, apart from a reserve. Negative once it uses that.</summary>
    public long Room
    {
        get => _raft.Health.Room;
        set => _raft.Health.Room = value;
    }

    /// <summary>The <see cref="Room"/> that a quorum has, as the leader has last measured it. Null before the first report.</summary>
    public long? QuorumRoom => _raft.Health.QuorumRoom;

    /// <summary>On a leader, the size of the uncommitted entries. <see cref="ConsensusOptions.UncommittedBytesMax"/> limits it.</summary>
    public long UncommittedBytes => _raft.LeaderState?.UncommittedBytes ?? 0;

    /// <summary>Whether commits are held up while the leader writes to its log, according to its latest report.</summary>
    public bool IsLeaderWaitingForDisk => _raft.Health.IsLeaderWaitingForDisk;

    /// <summary>Whether this or another follower gets no responses from the leader.</summary>
    public bool SuspectsLinks => _raft.Health.SuspectsLinks || _raft.Health.UnreachableLeader == Leader;

    /// <summary>Whether <see cref="TakeOutput"/> would return any work.</summary>
    public bool HasOutput =>
        !_raft.Output.IsEmpty
        || _raft.Writes.HasNewMessages
        || Persistence.HasWrite(_raft)
        || Apply.HasCommitted(_raft)
        || ReadIndex.CanStartRound(_raft)
        || Replication.HasAppends(_raft);

    /// <summary>Advances the logical clock by one tick.</summary>
    public void Tick()
    {
        _raft.Tick();
        Diagnosis.Tick(_raft);
        if (_raft.LeaderState is { } leader)
            Heartbeats.Tick(_raft, leader);
        else if (Election.IsDue(_raft))
            Election.Campaign(_raft);
    }

    /// <summary>Processes a message from another member. Invalid messages are ignored.</summary>
    /// <exception cref="InvariantViolationException">
    /// The message contradicts the state of this member. The caller must stop the member.
    /// </exception>
    public void Receive(Message message)
    {
        if (message.To != Id || message.From == Id || !Terms.Admit(_raft, message))
            return;

        switch (message.Kind)
        {
            case MessageKind.PreVoteRequest:
                Voting.HandlePreVoteRequest(_raft, message);
                break;
            case MessageKind.PreVoteResponse:
                Election.HandlePreVoteResponse(_raft, message);
                break;
            case MessageKind.VoteRequest:
                Voting.HandleVoteRequest(_raft, message);
                break;
            case MessageKind.VoteResponse:
                Election.HandleVoteResponse(_raft, message);
                break;
            case MessageKind.AppendRequest:
                Terms.FollowLeader(_raft, message.From);
                AppendEntries.HandleAppendRequest(_raft, message);
                break;
            case MessageKind.AppendResponse:
                Replication.HandleAppendResponse(_raft, message);
                break;
            case MessageKind.HeartbeatRequest:
                Terms.FollowLeader(_raft, message.From);
                Heartbeats.HandleRequest(_raft, message);
                break;
            case MessageKind.HeartbeatResponse:
                Heartbeats.HandleResponse(_raft, message);
                break;
            case MessageKind.SnapshotRequest:
                Terms.FollowLeader(_raft, message.From);
                Snapshots.HandleSnapshotRequest(_raft, message);
                break;
            case MessageKind.TimeoutNow:
                LeadershipTransfer.HandleTimeoutNow(_raft, message);
                break;
            default:
                break;
        }
    }

    /// <summary>Proposes a command. Only the leader accepts proposals.</summary>
    public ProposalResult Propose(ReadOnlyMemory<byte> command) => LeaderLog.Propose(_raft, command);

    /// <summary>Proposes a configuration change. The leader accepts one at a time.</summary>
    public ProposalResult ProposeChange(ConfigurationChange change) => Membership.Propose(_raft, change);

    /// <summary>
    /// Requests a linearizable read. The context is returned in <see cref="Output.ReleasedReads"/> or
    /// <see cref="Output.DroppedReads"/>.
    /// </summary>
    /// <param name="confirmation">For a follower's request, the result of its <see cref="ConfirmLeader"/>.</param>
    /// <returns>False if this member is not the leader, in which case the context never appears in an output.</returns>
    public bool RequestRead(ulong context, ReadConfirmation? confirmation = null) => ReadIndex.Request(_raft, context, confirmation);

    /// <summary>Confirms the leader for the reads that have arrived at this member so far. No later read may join their request.</summary>
    public ReadConfirmation ConfirmLeader() => new(Id, Term);

    /// <summary>Starts a leadership transfer to another voter.</summary>
    public TransferResult TransferLeadership(MemberId target) => LeadershipTransfer.Start(_raft, target);

    /// <summary>Starts a campaign without waiting for the election timeout, for example in a new single-member cluster.</summary>
    public void Campaign() => Election.Campaign(_raft);

    /// <summary>Returns the pending work for the caller and clears it.</summary>
    public Output TakeOutput()
    {
        var committed = Apply.TakeCommitted(_raft);
        ReadIndex.StartRound(_raft);
        Replication.SendAppends(_raft);
        var (sequence, snapshot, hardState, entries) = Persistence.StartWrite(_raft);
        Persistence.HoldMessages(_raft);
        return new Output
        {
            PersistSequence = sequence,
            InstallSnapshot = snapshot,
            HardState = hardState,
            Entries = entries,
            Committed = committed,
            ReleasedReads = PendingOutput.Take(_raft.Output.ReleasedReads),
            Loads = PendingOutput.Take(_raft.Output.Loads),
            DroppedReads = PendingOutput.Take(_raft.Output.DroppedReads),
            Messages = PendingOutput.Take(_raft.Output.Messages),
        };
    }

    /// <summary>Reports that all outputs up to a <see cref="Output.PersistSequence"/> are durable.</summary>
    public void Persisted(ulong sequence) => Persistence.CompleteWrite(_raft, sequence);

    /// <summary>Reports that the state machine has applied all entries up to an index.</summary>
    public void Applied(LogIndex index) => _raft.CompleteApplying(index);

    /// <summary>Removes the entries up to an index from memory. Their effects must already be durable in the state machine.</summary>
    public void Compact(LogIndex upTo) => _raft.CompactLog(upTo);

    /// <summary>
    /// Returns the entries between two indexes, both inclusive, and the entry that precedes them. The size limit does not apply to the
    /// first entry. Returns null if the first index has been compacted or would leave a gap after the log.
    /// </summary>
    public (EntryId Previous, IReadOnlyList<LogEntry> Entries)? ReadLog(LogIndex from, LogIndex to, long bytesMax)
    {
        var log = _raft.Log;
        if (from <= log.Base.Index || log.FindTerm(from.Previous) is not { } term)
            return null;
        return (new EntryId(term, from.Previous), log.Slice(from, log.LimitBytes(from, LogIndex.Min(to, log.Last.Index), bytesMax)));
    }

    /// <summary>
    /// Reports that the caller can load the compacted entries after an index. By default it can load none, and members that need them
    /// get a snapshot.
    /// </summary>
    public void SpareLogStartsAfter(LogIndex index) => _raft.SpareBase = index;

    /// <summary>Completes one of <see cref="Output.Loads"/>.</summary>
    /// <param name="loaded">
    /// The entry before the requested index, and at least one entry from there. Null if the spare log has lost them.
    /// </param>
    public void EntriesLoaded(EntryLoad load, (EntryId Previous, IReadOnlyList<LogEntry> Entries)? loaded) =>
        SpareEntries.HandleLoaded(_raft, load, loaded);

    /// <summary>Reports that a part of a large message has arrived since the last tick.</summary>
    public void Receiving(MemberId from) => _raft.Health.HasReceivedBytes |= from == Leader;

    /// <summary>Reports whether a requested snapshot was delivered.</summary>
    public void SnapshotSent(MemberId to, bool delivered) => Snapshots.HandleSent(_raft, to, delivered);

    /// <summary>Reports that this member's store is damaged. From then on, it leads only if no other member can.</summary>
    public void StoreDamaged() => _raft.Health.IsDamaged = true;

    /// <summary>Reports whether the current leader responds to the requests that this member forwards.</summary>
    public void LeaderResponds(bool responds) => _raft.Health.UnreachableLeader = responds ? null : Leader;

    /// <summary>Reports that recent messages to a member were probably lost.</summary>
    public void Unreachable(MemberId member) => Replication.HandleUnreachable(_raft, member);

    /// <summary>Reports that a member's host refused a connection, which indicates that the member is not running.</summary>
    public void ConnectionRefused(MemberId member) => Election.HandleConnectionRefused(_raft, member);

    /// <summary>On a leader, returns the <see cref="QuorumRoom"/> that will remain once the members have applied the whole log.</summary>
    /// <param name="getBytesAfter">Returns the space that the entries after an index will take.</param>
    public long? PredictQuorumRoom(Func<LogIndex, long> getBytesAfter) =>
        _raft.LeaderState is { } leader ? Diagnosis.FindRoom(_raft, leader, getBytesAfter) : null;
}
