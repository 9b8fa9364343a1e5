// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Adds, promotes and removes members, one at a time, through the log (Raft thesis, chapter 4).</summary>
/// <remarks>
/// <para>
/// As in etcd raft, a change takes effect on a member when that member applies it, whereas the thesis uses a new configuration as soon as
/// it is in the log. This is equally safe, because a leader proposes a change only after it has applied the previous one. If a candidate
/// lacks only the latest change, its quorums overlap with the new quorums. If it is further behind, it lacks an entry that at least one
/// voter in every quorum has, so it cannot win.
/// </para>
/// <para>
/// Removals need more care, because an operator may stop a removed member as soon as the removal is reported. The remaining members must
/// then be able to elect a leader without it, even after all of them restart. Two rules ensure this. First, a leader applies a removal only
/// after a quorum of the remaining voters has persisted a commit index that covers it. Second, a follower applies its own removal only
/// after a leader has confirmed it, because until then the cluster may need that follower to vote or to lead.
/// </para>
/// </remarks>
internal static class Membership
{
    public static ProposalResult Propose(RaftState raft, ConfigurationChange change)
    {
        var data = change.Encode();
        var outcome = LeaderLog.Check(raft, data.Length);
        if (outcome == ProposalOutcome.Accepted)
            outcome = Check(raft, raft.LeaderState!, change);
        if (outcome != ProposalOutcome.Accepted)
            return new(outcome, EntryId.Zero);
        var leader = raft.LeaderState!;
        var entry = LeaderLog.Append(raft, leader, EntryKind.ConfigurationChange, data);
        leader.LastChange = entry.Index;
        if (change.IsRemoval)
            leader.PendingRemoval = (change.Member, entry.Index);
        return new(outcome, entry);
    }

    /// <summary>Whether a committed change, other than the removal of this member, has not taken effect yet.</summary>
    public static bool HasPendingChange(RaftState raft)
    {
        for (var index = raft.LastApplying.Next; index <= raft.CommitIndex; index = index.Next)
        {
            if (DecodeChange(raft.Log[index]) is { } change && raft.Rules.DelaysCampaign(change, raft.Id))
                return true;
        }

        return false;
    }

    /// <summary>Whether the next entry to apply is a configuration change.</summary>
    public static bool IsChangeNext(RaftState raft) =>
        raft.LastApplying < raft.CommitIndex && raft.Log[raft.LastApplying.Next].Kind == EntryKind.ConfigurationChange;

    /// <summary>Whether a committed change may take effect on this member.</summary>
    public static bool CanTakeEffect(RaftState raft, LogEntry entry)
    {
        // A change takes effect only after all earlier entries are applied, so that the state machine never lags behind the configuration.
        // A damaged store may never apply those entries, and must not hold the change back.
        var index = entry.Id.Index;
        if ((index > raft.LastApplied.Next && !raft.Health.IsDamaged) || !raft.Rules.IsCommitDurable(index, raft.Writes.DurableCommit))
            return false;
        if (DecodeChange(entry) is not { IsRemoval: true } removal)
            return true;
        if (raft.LeaderState is not { } leader)
            return removal.Member != raft.Id || raft.Rules.IsRemovalConfirmed(index, raft.LeaderCommit);
        var remaining = raft.Configuration.Voters.Remove(removal.Member);
        var informed = remaining.Count(voter => voter == raft.Id || leader.Find(voter)?.DurableCommit >= index);
        return raft.Rules.IsRemovalKnown(informed, remaining.Count);
    }

    /// <summary>Applies a committed configuration change to this member's consensus state.</summary>
    public static void Apply(RaftState raft, LogEntry entry)
    {
        var change = ConfigurationChange.Decode(entry.Data);
        raft.Configure(raft.Configuration.Apply(change));
        if (raft.LeaderState is not { } leader)
        {
            if (raft.Role != Role.Follower && !raft.Rules.CanKeepCampaigning(raft.Configuration, raft.Id))
                raft.BecomeFollower(raft.CurrentTerm, MemberId.None);

            // Report the durable commit index, because the leader may be waiting for it. Round 0 does not confirm any reads.
            if (raft.LeaderId != MemberId.None)
                Heartbeats.Respond(raft, raft.LeaderId, readRound: 0);
            return;
        }

        if (entry.Id.Index >= leader.PendingRemoval.Index)
            leader.PendingRemoval = default;
        if (change.IsRemoval)
            NotifyRemoved(raft, leader, change.Member);
        if (!raft.Rules.CanLead(raft.Configuration, raft.Id))
        {
            StepDown(raft, leader);
            return;
        }

        leader.Configure(raft);
        if (leader.Find(leader.TransferTarget) is not { IsVoter: true })
            leader.TransferTarget = MemberId.None;

        // The quorum may have shrunk, so check again for committed entries and confirmed reads.
        CommitRule.CommitByCounting(raft);
        ReadIndex.ReleaseConfirmed(raft, leader);
    }

    /// <summary>
    /// Returns the commit index to send to a member. It excludes the member's own removal until the removal has taken effect on the leader.
    /// </summary>
    public static LogIndex CommitIndexFor(RaftState raft, Progress member)
    {
        var removal = raft.LeaderState!.PendingRemoval;
        return member.Id == removal.Member ? raft.Rules.CommitIndexForRemoved(raft.CommitIndex, removal.Index) : raft.CommitIndex;
    }

    /// <summary>Searches a new leader's log for the latest removal that has not taken effect.</summary>
    public static (MemberId Member, LogIndex Index) FindPendingRemoval(RaftState raft)
    {
        var found = default((MemberId, LogIndex));
        for (var index = raft.LastApplying.Next; index <= raft.Log.Last.Index; index = index.Next)
        {
            if (DecodeChange(raft.Log[index]) is { IsRemoval: true } removal)
                found = (removal.Member, index);
        }

        return found;
    }

    /// <summary>Recovers a commit index that may not have been persisted, from the changes in the log.</summary>
    public static void RecoverCommitIndex(RaftState raft)
    {
        var hasFoundLast = false;
        for (var index = raft.Log.Last.Index; index > raft.CommitIndex; index = index.Previous)
        {
            if (raft.Log[index].Kind != EntryKind.ConfigurationChange)
                continue;
            if (hasFoundLast)
            {
                raft.CommitTo(raft.Rules.RecoveredCommitIndex(raft.CommitIndex, index));
                return;
            }

            hasFoundLast = true;
        }
    }

    private static ProposalOutcome Check(RaftState raft, LeaderState leader, ConfigurationChange change)
    {
        if (!raft.Rules.CanChangeMembers(leader.LastChange, raft.LastApplied, raft.Log.TermAt(raft.CommitIndex), raft.CurrentTerm))
            return ProposalOutcome.ChangeInProgress;
        var (voters, learners) = (raft.Configuration.Voters, raft.Configuration.Learners);
        var isValid = change.Member != MemberId.None && change.Kind switch
        {
            ConfigurationChangeKind.AddLearner or ConfigurationChangeKind.AddVoter => !raft.Configuration.Contains(change.Member),
            ConfigurationChangeKind.PromoteLearner => learners.Contains(change.Member),
            ConfigurationChangeKind.RemoveMember when voters.Contains(change.Member) => voters.Count > 1,
            ConfigurationChangeKind.RemoveMember => learners.Contains(change.Member),
            _ => false,
        };
        return isValid ? ProposalOutcome.Accepted : ProposalOutcome.InvalidChange;
    }

    private static ConfigurationChange? DecodeChange(LogEntry entry) =>
        entry.Kind == EntryKind.ConfigurationChange ? ConfigurationChange.Decode(entry.Data) : null;

    /// <summary>Sends a final commit-index update to a removed member, so that it learns of its removal and does not campaign.</summary>
    private static void NotifyRemoved(RaftState raft, LeaderState leader, MemberId removed)
    {
        if (removed != raft.Id && leader.Find(removed) is { State: ReplicationState.Replicate } member && member.Next > raft.Log.Base.Index)
        {
            LogEntry[] entries = [];
            Replication.SendAppend(raft, raft.Log, member, ref entries);
        }
    }

    /// <summary>
    /// Steps down after the leader has been removed. Asks the most up-to-date voter to campaign, so that the cluster does not have to wait
    /// for an election timeout.
    /// </summary>
    private static void StepDown(RaftState raft, LeaderState leader)
    {
        Replication.SendAppends(raft);
        Progress? successor = null;
        foreach (var member in leader.Members)
        {
            if (member.Id != raft.Id && member.IsVoter && (successor is null || member.Match > successor.Match))
                successor = member;
        }

        if (successor is not null)
            LeadershipTransfer.SendTimeoutNow(raft, successor.Id);
        raft.BecomeFollower(raft.CurrentTerm, MemberId.None);
    }
}
