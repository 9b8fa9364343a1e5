// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Simulation.Exercise;

/// <summary>
/// Your Raft. Replace each <c>throw</c> with an answer, and check one stage at a time with <c>make exercise STAGE=elections</c>. "Paper" is
/// https://raft.github.io/raft.pdf, and "thesis" is https://github.com/ongardie/dissertation.
/// </summary>
/// <remarks>
/// Terms and log indexes can be compared with the usual operators, and <c>LogIndex.Min</c> returns the lower of two. An <c>EntryId</c> has
/// a <c>Term</c> and an <c>Index</c>. <c>MemberId.None</c> means no member. All members of all runs share this object, so it must not
/// keep any state.
/// </remarks>
internal sealed class MyRules : ConsensusRules
{
    // ---- elections: How do members agree on one leader, and how do they know that it has every committed entry? (paper, §5.2, §5.4.1)

    /// <summary>How many of the voters must agree to elect a leader, or to commit an entry?</summary>
    public override int QuorumSize(int voters) => throw new NotImplementedException();

    /// <summary>A member enters a new term. Which vote does it have in that term?</summary>
    public override MemberId VoteInNewTerm(MemberId previousVote) => throw new NotImplementedException();

    /// <summary>May a member vote for this candidate? The other two are its vote and the leader that it knows in this term.</summary>
    public override bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) => throw new NotImplementedException();

    /// <summary>Is the candidate's log good enough for this member's vote? The arguments are the last entries of both logs.</summary>
    public override bool IsUpToDate(EntryId candidateLast, EntryId last) => throw new NotImplementedException();

    /// <summary>A member that was cut off must not disturb the leader. Must it ask around before it campaigns? (thesis, §9.6)</summary>
    public override bool UsesPreVote => throw new NotImplementedException();

    /// <summary>A leader has recently heard from this many voters, including itself. May it stay? (thesis, §6.2)</summary>
    public override bool HasActiveQuorum(int active, int quorum) => throw new NotImplementedException();

    // ---- replication: How do the logs become equal, and when is an entry safe? (paper, §5.3, §5.4.2)

    /// <summary>
    /// New entries follow an entry of <c>previousTerm</c> in the leader's log. The follower has <c>ownTerm</c> at that index, or null if
    /// its log ends earlier. May it accept them?
    /// </summary>
    public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => throw new NotImplementedException();

    /// <summary>A follower already has an entry at the index of a new one. Must it remove that entry and all later ones?</summary>
    public override bool Conflicts(Term newTerm, Term existingTerm) => throw new NotImplementedException();

    /// <summary>A quorum has stored an entry. May the leader of <c>currentTerm</c> commit it for that reason?</summary>
    public override bool CanCommit(Term entryTerm, Term currentTerm) => throw new NotImplementedException();

    // ---- persistence: What must be on disk before a member acts on it? (paper, figure 2; thesis, §3.8, §10.2.1)

    /// <summary>
    /// Must this message wait until the sender's term, vote and log are on disk? <c>message.Kind</c> is a <c>MessageKind</c>:
    /// PreVoteRequest, PreVoteResponse, VoteRequest, VoteResponse, AppendRequest, AppendResponse, HeartbeatRequest, HeartbeatResponse,
    /// SnapshotRequest or TimeoutNow. <c>message.Reject</c> is true if a response says no.
    /// </summary>
    public override bool DependsOnWrite(Message message) => throw new NotImplementedException();

    /// <summary>The leader's log ends at <c>last</c>, and is on disk up to <c>durable</c>. Up to where does its own copy count?</summary>
    public override LogIndex LeaderMatch(LogIndex durable, LogIndex last) => throw new NotImplementedException();

    /// <summary>Up to which entry may a member apply its log? Its state machine is on disk too, and survives a crash.</summary>
    public override LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => throw new NotImplementedException();

    // ---- reads: How does a leader serve a read without a log entry, and never return stale data? (paper, §8; thesis, §6.4)

    /// <summary>The last entry that a leader knows to be committed has <c>committedTerm</c>. May it serve reads?</summary>
    public override bool CanRead(Term committedTerm, Term currentTerm) => throw new NotImplementedException();

    /// <summary>Must the leader exchange heartbeats with a quorum of this size before it serves a read?</summary>
    public override bool NeedsReadRound(int quorum) => throw new NotImplementedException();

    /// <summary>
    /// Each such round has a number, and followers return the highest that they have seen. Which number follows this one?
    /// </summary>
    public override ulong NextReadRound(ulong round) => throw new NotImplementedException();

    // ---- membership: How do members join and leave, one at a time, without two leaders in one term? (paper, §6; thesis, §4.1, §4.2)

    /// <summary>Does this member count in a quorum? A configuration has the sets <c>Voters</c> and <c>Learners</c>.</summary>
    public override bool CountsInQuorum(Configuration configuration, MemberId member) => throw new NotImplementedException();

    /// <summary>
    /// May the leader start a change? The previous one is at <c>lastChange</c>, and takes effect when it is applied. The last committed
    /// entry has <c>committedTerm</c>.
    /// </summary>
    public override bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) =>
        throw new NotImplementedException();

    /// <summary>A new configuration has taken effect. May this member remain the leader?</summary>
    public override bool CanLead(Configuration configuration, MemberId member) => throw new NotImplementedException();

    // ---- snapshots: How does a member catch up after the leader has discarded the entries that it needs? (paper, §7)

    /// <summary>A snapshot ends at this index, and the follower has committed up to <c>commit</c>. Should it use the snapshot?</summary>
    public override bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => throw new NotImplementedException();
}
