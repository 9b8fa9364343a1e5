// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Determines when an entry is committed (Raft paper, §5.3 and §5.4.2).</summary>
internal static class CommitRule
{
    /// <summary>Counts the leader's own durable entries towards the quorum.</summary>
    public static void AcknowledgeOwnLog(RaftState raft)
    {
        var match = raft.Rules.LeaderMatch(raft.Writes.DurableIndex, raft.Log.Last.Index);
        if (raft.LeaderState?.Find(raft.Id) is { } self && self.Acknowledge(match))
            CommitByCounting(raft);
    }

    /// <summary>Commits the highest index that a quorum has reached, if that entry belongs to the current term.</summary>
    public static void CommitByCounting(RaftState raft)
    {
        var members = raft.LeaderState!.Members;
        Span<ulong> matches = stackalloc ulong[members.Length];
        var voters = 0;
        foreach (var member in members)
        {
            if (member.IsVoter)
                matches[voters++] = member.Match.Value;
        }

        var reached = new LogIndex(Quorum.Reached(matches[..voters], raft.Rules.QuorumSize(raft.Configuration.Voters.Count)));
        if (reached > raft.CommitIndex && raft.Rules.CanCommit(raft.Log.TermAt(reached), raft.CurrentTerm))
            raft.CommitTo(reached);
    }

    /// <summary>Adopts the leader's commit index, unless it is lower than this follower's.</summary>
    public static void FollowLeaderCommit(RaftState raft, LogIndex index)
    {
        if (index > raft.Log.Last.Index)
        {
            // The leader never sends a commit index beyond the entries that this member has acknowledged, so the local log must have lost
            // entries. A voter must stop, because those entries may have been committed based on its acknowledgement. A learner can receive
            // them again.
            if (!raft.Configuration.Voters.Contains(raft.Id))
                return;
            throw new DataLossException(
                $"The log has lost acknowledged entries: it ends at {raft.Log.Last}, but entries up to {index} were acknowledged. The data "
                + "directory is an older copy, or the end of the log was removed.")
            { IsOnlyKnownToLeader = true };
        }

        if (index > raft.CommitIndex)
            raft.CommitTo(index);
    }
}
