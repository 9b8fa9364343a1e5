// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>
/// The safety-critical decisions of Raft, in the order in which the paper presents them, and then the decisions that keep a cluster working
/// despite a sick member. Each is a pure function. The methods are virtual so that tests can break one rule at a time and check that the
/// violation is detected.
/// </summary>
internal class ConsensusRules
{
    public static ConsensusRules Standard { get; } = new();

    // ---- Quorums (paper, §5.1) ----

    public virtual int QuorumSize(int voters) => Quorum.Size(voters);

    /// <summary>Whether a member counts towards the quorum. Voters do; learners only receive the log (thesis, §4.2.1).</summary>
    public virtual bool CountsInQuorum(Configuration configuration, MemberId member) => configuration.Voters.Contains(member);

    // ---- Leader election (paper, §5.2 and §5.4.1) ----

    /// <summary>
    /// Whether a member must win a pre-vote before it increments its term. Without pre-votes, a member that rejoins after a partition
    /// would have a higher term and depose a healthy leader (thesis, §9.6).
    /// </summary>
    public virtual bool UsesPreVote => true;

    /// <summary>
    /// Returns the vote with which a member enters a new term. This is always none, because a vote is valid for only one term.
    /// </summary>
    public virtual MemberId VoteInNewTerm(MemberId previousVote) => MemberId.None;

    /// <summary>
    /// Whether a member may vote for a candidate. A member votes for at most one candidate per term, on a first-come, first-served basis.
    /// It repeats its vote if the same candidate asks again, and it does not vote if it already knows the current leader.
    /// </summary>
    public virtual bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) =>
        votedFor == candidate || (votedFor == MemberId.None && leader == MemberId.None);

    /// <summary>
    /// Whether a candidate's log is at least as up-to-date as this member's. Voting only for such candidates ensures that every leader has
    /// all committed entries (paper, §5.4.1).
    /// </summary>
    public virtual bool IsUpToDate(EntryId candidateLast, EntryId last) => candidateLast.IsAtLeastAsUpToDateAs(last);

    // ---- Log replication (paper, §5.3, and AppendEntries in figure 2) ----

    /// <summary>The consistency check: a follower rejects entries unless its log contains the preceding entry (step 2).</summary>
    /// <param name="previousTerm">The term of the preceding entry in the leader's log (prevLogTerm).</param>
    /// <param name="ownTerm">
    /// The term at the same index in the follower's log, or null if the log does not contain that index.
    /// </param>
    public virtual bool MatchesPrevious(Term previousTerm, Term? ownTerm) => ownTerm == previousTerm;

    /// <summary>
    /// Whether an existing entry conflicts with a new one: same index, but different terms (step 3). A follower truncates its log only on a
    /// conflict, because a stale request must not remove newer entries.
    /// </summary>
    public virtual bool Conflicts(Term newTerm, Term existingTerm) => newTerm != existingTerm;

    /// <summary>
    /// Whether the leader may commit an entry by counting replicas. Only entries from its own term qualify; earlier entries are committed
    /// indirectly. An entry from an earlier term can be stored on a majority of the members and still be overwritten (paper, §5.4.2, figure
    /// 8).
    /// </summary>
    public virtual bool CanCommit(Term entryTerm, Term currentTerm) => entryTerm == currentTerm;

    /// <summary>Whether the leader is still in contact with a quorum. If not, it steps down (thesis, §6.2).</summary>
    public virtual bool HasActiveQuorum(int active, int quorum) => active >= quorum;

    // ---- Persistence (paper, figure 2: "updated on stable storage before responding to RPCs") ----

    /// <summary>
    /// Whether a message must wait until all preceding changes are durable. This applies to granted votes and to accepted append requests.
    /// It also applies to vote requests: a candidate that lost its term in a crash could campaign in the same term again with a shorter
    /// log, and count the votes from its first campaign. A leader's requests do not wait; see <see cref="LeaderMatch"/>.
    /// </summary>
    public virtual bool DependsOnWrite(Message message) => message.Kind switch
    {
        MessageKind.VoteRequest => true,
        MessageKind.VoteResponse or MessageKind.AppendResponse => !message.Reject,
        _ => false,
    };

    /// <summary>
    /// The leader's own match index. The leader counts its entries only once they are durable. A quorum of followers with faster disks can
    /// commit the entries before then (thesis, §10.2.1).
    /// </summary>
    public virtual LogIndex LeaderMatch(LogIndex durable, LogIndex last) => durable;

    /// <summary>
    /// The last entry that may be applied. An entry must be both committed and durable on this member. Otherwise, after a crash, the state
    /// machine could contain the effect of an entry that is missing from the log.
    /// </summary>
    public virtual LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => LogIndex.Min(commit, durable);

    // ---- Linearizable reads (thesis, §6.4) ----

    /// <summary>
    /// Whether the leader may serve reads. A new leader has all committed entries, but does not know which ones are committed until it has
    /// committed an entry from its own term (step 1).
    /// </summary>
    public virtual bool CanRead(Term committedTerm, Term currentTerm) => committedTerm == currentTerm;

    /// <summary>
    /// Whether the leader needs responses from other members to confirm its leadership (step 3). It does not if it is the only voter.
    /// </summary>
    public virtual bool NeedsReadRound(int quorum) => quorum > 1;

    /// <summary>Returns a new round number, so that a delayed response to an earlier round cannot confirm a later round.</summary>
    public virtual ulong NextReadRound(ulong round) => round + 1;

    // ---- A follower's request as its confirmation (not in the thesis; see Rules/ReadIndex.cs) ----

    /// <summary>Whether the term in a request confirms this leader. A sender in a later term may have elected another.</summary>
    public virtual bool ConfirmsTerm(Term senderTerm, Term currentTerm) => senderTerm == currentTerm;

    /// <summary>Whether a member's request counts. An election needs no learner, so a learner's term proves nothing.</summary>
    public virtual bool CanConfirm(Configuration configuration, MemberId sender) => CountsInQuorum(configuration, sender);

    /// <summary>Whether the leader and one other voter are a quorum. Otherwise, the other voters can elect a leader without them.</summary>
    public virtual bool IsPairQuorum(int voters) => QuorumSize(voters) <= 2;

    /// <summary>Whether the leader may respond to a confirmed request at once. As for a round, it must know the commit index.</summary>
    public virtual bool CanReadAtOnce(Term committedTerm, Term currentTerm) => CanRead(committedTerm, currentTerm);

    /// <summary>The reads that a request confirms: only its own. The waiting reads may have arrived after the request was sent.</summary>
    public virtual IReadOnlyList<ulong> ConfirmedReads(ulong request, IEnumerable<ulong> waiting) => [request];

    // ---- Membership changes (thesis, chapter 4) ----

    /// <summary>
    /// Whether the leader may start a membership change. Only one change may be in progress at a time: the quorums before and after a
    /// single change always overlap, but those before and after two changes may not (thesis, §4.1). In addition, a leader must have
    /// committed an entry from its own term, because an earlier leader's change may still be in progress.
    /// </summary>
    public virtual bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) =>
        lastChange <= applied && committedTerm == currentTerm;

    /// <summary>Whether a member may remain the leader. A leader that has removed itself steps down (thesis, §4.2.2).</summary>
    public virtual bool CanLead(Configuration configuration, MemberId member) => configuration.Voters.Contains(member);

    // ---- Changes that take effect when they are applied (not in the paper; see Rules/Membership.cs) ----

    /// <summary>
    /// Whether a committed change must take effect before a member campaigns. Two changes behind, its quorums may not overlap with the
    /// current ones. Its own removal cannot take effect without a leader, so the member does not wait for that.
    /// </summary>
    public virtual bool DelaysCampaign(ConfigurationChange change, MemberId member) => !(change.IsRemoval && change.Member == member);

    /// <summary>
    /// Whether a campaign may continue after a change has taken effect. A removed member has counted its own vote, which the remaining
    /// voters' quorum does not include.
    /// </summary>
    public virtual bool CanKeepCampaigning(Configuration configuration, MemberId member) => CountsInQuorum(configuration, member);

    /// <summary>
    /// Whether a member would still know after a crash that a change is committed. Otherwise, it could revert to the old configuration and
    /// wait for a vote from a member that no longer exists.
    /// </summary>
    public virtual bool IsCommitDurable(LogIndex change, LogIndex durableCommit) => change <= durableCommit;

    /// <summary>Whether enough of the remaining voters know of a removal to elect a leader without the removed member.</summary>
    public virtual bool IsRemovalKnown(int informed, int remaining) => informed >= QuorumSize(remaining);

    /// <summary>Whether a leader has confirmed a follower's own removal. Until then, the cluster may need this follower.</summary>
    public virtual bool IsRemovalConfirmed(LogIndex removal, LogIndex leaderCommit) => removal <= leaderCommit;

    /// <summary>The commit index for a member whose removal has not taken effect on the leader. It must not confirm the removal.</summary>
    public virtual LogIndex CommitIndexForRemoved(LogIndex commit, LogIndex removal) => LogIndex.Min(commit, removal.Previous);

    /// <summary>
    /// The commit index after a restart. A leader proposes a change only after it has applied the previous one, so every change in the log
    /// except the last one is committed.
    /// </summary>
    public virtual LogIndex RecoveredCommitIndex(LogIndex persisted, LogIndex previousChange) => LogIndex.Max(persisted, previousChange);

    // ---- Snapshots (paper, §7) ----

    /// <summary>
    /// Whether a snapshot extends beyond the follower's commit index. If not, the follower ignores it, because a delayed snapshot must not
    /// replace a newer log.
    /// </summary>
    public virtual bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => snapshot > commit;

    // ---- Progress despite a sick member (not in the paper; see Rules/Diagnosis.cs). Durations are in ticks. ----

    /// <summary>
    /// Whether the cluster has left a member behind: entries are committed, and the member does not store them. The limit grows with the
    /// time that a commit takes, because equally slow disks do not complete their writes at the same moment.
    /// </summary>
    public virtual bool IsLeftBehind(int wait, int commitDelay, int limit) => wait > limit + (3 * commitDelay);

    /// <summary>
    /// Whether a member's log write is much slower than a commit, and by a noticeable time. The other members then commit first, and the
    /// clients of this member wait for its disk. If it is the leader, all clients do.
    /// </summary>
    public virtual bool IsSlow(int writeDelay, int commitDelay, int heartbeat) => writeDelay > heartbeat + (3 * commitDelay);

    /// <summary>Whether only the leader's heartbeats reach a quorum, while the followers could form a quorum without the leader.</summary>
    /// <param name="served">The fit voters that receive entries and responses, including the leader.</param>
    /// <param name="fit">The other voters that respond to heartbeats and have no serious ailment of their own.</param>
    public virtual bool IsCutOff(int served, int fit, int quorum) => served < quorum && fit >= quorum;

    /// <summary>
    /// The number of election timeouts for which a member lets the others campaign first. A sick member campaigns too in the end, because
    /// it may have the only log that is complete enough to win. It then replicates that log, and resigns.
    /// </summary>
    public virtual int CampaignDelay(Ailment ailment) => ailment.IsOwn() ? 3 : 0;

    /// <summary>
    /// Whether the election timer runs during an election. It stops while the member syncs its term or vote, because the election cannot
    /// end before then, and a new one would only need another sync.
    /// </summary>
    public virtual bool RunsElectionTimer(bool isSyncingVote) => !isSyncingVote;

    /// <summary>
    /// The factor by which the election timeout grows. It doubles with each election that fails, because the voters may need longer than a
    /// timeout to sync their votes. A failed pre-vote starts no term, so a member that was isolated is not slowed down.
    /// </summary>
    public virtual int ElectionBackoff(int termsWithoutLeader) => 1 << Math.Clamp(termsWithoutLeader - 1, 0, 3);
}
