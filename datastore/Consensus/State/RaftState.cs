// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.State;

/// <summary>
/// The state of one member, grouped as in figure 2 of the Raft paper. Terms, votes, roles, the log and the commit index change
/// only through the methods below, which check the invariants.
/// </summary>
internal sealed class RaftState
{
    /// <summary>Restores a member's state at startup. The member starts as a follower in its last known term.</summary>
    public RaftState(ConsensusOptions options, RecoveredState recovered)
    {
        Options = options;
        Log = new RaftLog(recovered.Base, recovered.Entries);
        if (recovered.Applied > Log.Last.Index || recovered.HardState.Commit > Log.Last.Index)
        {
            throw new ArgumentException(
                $"The applied index, {recovered.Applied}, and the commit index, {recovered.HardState.Commit}, must not exceed "
                + $"{Log.Last.Index}, the last log index.",
                nameof(recovered));
        }

        CurrentTerm = recovered.HardState.Term;
        VotedFor = recovered.HardState.Vote;
        Invariant.Holds(Log.Last.Term <= CurrentTerm, $"the last log entry, {Log.Last}, is newer than the recovered term, {CurrentTerm}");
        Writes = new PendingWrites(Log.Last.Index, recovered.HardState);
        Configuration = recovered.Configuration;
        CommitIndex = LogIndex.Max(recovered.HardState.Commit, recovered.Applied);
        LastApplying = LastApplied = recovered.Applied;
        StartElectionTimer();
    }

    public ConsensusOptions Options { get; }

    public ConsensusRules Rules => Options.Rules;

    public MemberId Id => Options.Id;

    // ---- Persistent state on all members. The Writes property tracks how much of it is durable. ----

    /// <summary>Latest term that this member has seen. Never decreases.</summary>
    public Term CurrentTerm { get; private set; }

    /// <summary>The candidate that received this member's vote in the current term, or <see cref="MemberId.None"/>.</summary>
    public MemberId VotedFor { get; private set; }

    public RaftLog Log { get; }

    /// <summary>The index after which the caller can load compacted entries from its spare log, or null if it has none.</summary>
    public LogIndex? SpareBase { get; set; }

    /// <summary>The last entry that is neither in memory nor in the spare log. A member that lacks it needs a snapshot.</summary>
    public LogIndex LastDiscarded => LogIndex.Min(SpareBase ?? Log.Base.Index, Log.Base.Index);

    // ---- Volatile state on all members: LastApplied <= LastApplying <= CommitIndex. ----

    /// <summary>Highest log index known to be committed. Never decreases.</summary>
    public LogIndex CommitIndex { get; private set; }

    /// <summary>Index of the last entry that was returned in <see cref="Output.Committed"/> ("applying" in etcd raft).</summary>
    public LogIndex LastApplying { get; private set; }

    /// <summary>Index of the last entry that the state machine has applied.</summary>
    public LogIndex LastApplied { get; private set; }

    /// <summary>
    /// Highest commit index received from a leader since this member started. The commit index recovered from disk does not count; see
    /// <c>Rules/Membership.cs</c> for the reason.
    /// </summary>
    public LogIndex LeaderCommit { get; private set; }

    /// <summary>The membership as of <see cref="LastApplying"/>.</summary>
    public Configuration Configuration { get; private set; }

    public Role Role { get; private set; }

    /// <summary>The leader of the current term, or <see cref="MemberId.None"/> if unknown.</summary>
    public MemberId LeaderId { get; private set; }

    /// <summary>
    /// Ticks since this member last heard from the leader, granted a vote or campaigned. On a leader, ticks since the last quorum
    /// check.
    /// </summary>
    public int ElectionElapsed { get; private set; }

    /// <summary>Value of <see cref="ElectionElapsed"/> at which a follower or candidate campaigns.</summary>
    public int ElectionTimeout { get; private set; }

    /// <inheritdoc cref="ConsensusStatus.TicksWithoutLeader"/>
    public long TicksWithoutLeader { get; private set; }

    /// <summary>
    /// Whether the leader has requested a campaign that this member has not been able to start yet; see <c>Rules/LeadershipTransfer.cs</c>.
    /// </summary>
    public bool IsCampaignRequested { get; set; }

    /// <summary>The number of terms that this member has entered since it last was the leader or heard from one.</summary>
    public int TermsWithoutLeader { get; private set; }

    public HealthState Health { get; } = new();

    // ---- Volatile state on candidates ----

    /// <summary>The responses in the current pre-vote or election, by voter. The value is true if the vote was granted.</summary>
    public Dictionary<MemberId, bool> Votes { get; } = [];

    // ---- Volatile state on leaders ----

    /// <summary>The leader-only state, or null if this member is not the leader. Recreated each time this member is elected.</summary>
    public LeaderState? LeaderState { get; private set; }

    /// <summary>The latest ReadIndex round number. Elections do not reset it, so round numbers are not reused.</summary>
    public ulong ReadRound { get; set; }

    /// <inheritdoc cref="ConsensusModule.DefersCommitUpdates"/>
    public bool DefersCommitUpdates { get; set; }

    // ---- Output that the caller has not taken yet ----

    public PendingOutput Output { get; } = new();

    /// <summary>Writes that the caller has not completed yet, and the messages that depend on them.</summary>
    public PendingWrites Writes { get; }

    // ---- Transitions between terms and roles (Raft paper, figure 4) ----

    public void EnterTerm(Term term)
    {
        Invariant.Holds(term >= CurrentTerm, $"the term must not decrease from {CurrentTerm} to {term}");
        if (term == CurrentTerm)
            return;
        CurrentTerm = term;
        VotedFor = Rules.VoteInNewTerm(VotedFor);
        IsCampaignRequested = false;
        TermsWithoutLeader++;
    }

    public void VoteFor(MemberId candidate)
    {
        Invariant.Holds(
            VotedFor == MemberId.None || VotedFor == candidate,
            $"{Id} must not vote for {candidate} in term {CurrentTerm}: it has voted for {VotedFor}");
        VotedFor = candidate;
    }

    public void BecomeFollower(Term term, MemberId leader)
    {
        EnterTerm(term);
        if (LeaderState is { } leadership)
            Output.DroppedReads.AddRange(leadership.Reads.All);
        LeaderState = null;
        Role = Role.Follower;
        LeaderId = leader;
        RestartElectionTimer();
    }

    /// <summary>Becomes a pre-candidate without changing the term or the vote (Raft thesis, §9.6).</summary>
    public void BecomePreCandidate()
    {
        Role = Role.PreCandidate;
        LeaderId = MemberId.None;
    }

    public void BecomeCandidate()
    {
        EnterTerm(CurrentTerm.Next);
        Role = Role.Candidate;
        LeaderId = MemberId.None;
        VoteFor(Id);
        RestartElectionTimer();
    }

    public LeaderState BecomeLeader()
    {
        Invariant.Holds(Role == Role.Candidate && VotedFor == Id, $"{Id} must not lead term {CurrentTerm}: it is not a candidate");
        Role = Role.Leader;
        LeaderId = Id;
        RecordLeaderContact();
        ElectionElapsed = 0;
        return LeaderState = new LeaderState(this);
    }

    // ---- Election timer ----

    public void Tick()
    {
        var isSyncingVote = Writes.DurableState.Term != CurrentTerm || Writes.DurableState.Vote != VotedFor;
        if (LeaderId != MemberId.None || Rules.RunsElectionTimer(isSyncingVote))
            ElectionElapsed++;
        if (Role != Role.Leader)
            TicksWithoutLeader++;
    }

    public void RecordLeaderContact() => (TicksWithoutLeader, TermsWithoutLeader) = (0, 0);

    public void ResetElectionElapsed() => ElectionElapsed = 0;

    /// <summary>
    /// Restarts the election timer with a new random timeout, so that split votes are rare and are resolved quickly (Raft paper, §5.2).
    /// </summary>
    public void RestartElectionTimer()
    {
        ElectionElapsed = 0;
        ElectionTimeout = Options.ElectionTicks + Options.Random(Options.ElectionTicks);
    }

    /// <summary>
    /// Clears the known leader after the leader's process has stopped, and shortens the election timeout. The new timeout is random, so
    /// that several followers do not split the vote.
    /// </summary>
    public void LoseLeader()
    {
        LeaderId = MemberId.None;
        ElectionTimeout = Math.Min(ElectionTimeout, ElectionElapsed + 1 + Options.Random(Options.ElectionTicks / 2));
    }

    /// <summary>
    /// Starts the election timer with a shortened first timeout: a fifth of the election timeout, which gives an existing leader time to
    /// send a heartbeat, plus a random delay. etcd also shortens its first timeout (<c>--initial-election-tick-advance</c>).
    /// </summary>
    private void StartElectionTimer() =>
        ElectionTimeout = Math.Max(1, Options.ElectionTicks / 5) + Options.Random(Options.ElectionTicks);

    // ---- Log, commit and apply ----

    public void CommitTo(LogIndex index)
    {
        Invariant.Holds(index <= Log.Last.Index, $"the commit index {index} must not exceed the last log index, {Log.Last.Index}");
        LeaderState?.RemoveUncommitted(Log, CommitIndex.Next, index);
        CommitIndex = index;
    }

    public void ReceiveLeaderCommit(LogIndex index) => LeaderCommit = LogIndex.Max(LeaderCommit, index);

    public void StartApplying(LogIndex index) => LastApplying = index;

    public void CompleteApplying(LogIndex index)
    {
        Invariant.Holds(index <= LastApplying, $"the applied index {index} must not exceed {LastApplying}, the last entry to apply");
        LastApplied = LogIndex.Max(LastApplied, index);
    }

    public void CompactLog(LogIndex upTo)
    {
        Invariant.Holds(upTo <= LastApplied, $"the log must not be compacted up to {upTo}: the applied index is {LastApplied}");
        Log.CompactTo(upTo);
    }

    public void Configure(Configuration configuration) => Configuration = configuration;

    /// <summary>Removes the entry at an index and all later ones, because they conflict with the leader's log.</summary>
    public void TruncateLog(LogIndex from)
    {
        Invariant.Holds(from > CommitIndex, $"the committed entry {from} must not be replaced: the commit index is {CommitIndex}");
        Log.TruncateFrom(from);
        Writes.Truncate(from);
    }

    /// <summary>Replaces the log and the state machine with a snapshot.</summary>
    public void InstallSnapshot(SnapshotMetadata snapshot)
    {
        Log.ResetTo(snapshot.Last);
        SpareBase = null;
        Writes.Reset(snapshot.Last.Index);
        Configuration = snapshot.Configuration;
        CommitIndex = LastApplying = LastApplied = snapshot.Last.Index;
        Output.Snapshot = snapshot;
    }

    /// <summary>Sends a message with the next output, or as soon as the writes that it depends on are durable.</summary>
    public void Send(Message message)
    {
        if (Rules.DependsOnWrite(message))
            Writes.Hold(message);
        else
            Output.Messages.Add(message);
    }
}
