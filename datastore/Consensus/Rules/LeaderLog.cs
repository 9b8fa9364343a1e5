// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Appends proposals to the leader's log (Raft paper, §5.3).</summary>
internal static class LeaderLog
{
    public static ProposalResult Propose(RaftState raft, ReadOnlyMemory<byte> command)
    {
        var outcome = Check(raft, command.Length);
        return outcome == ProposalOutcome.Accepted
            ? new(outcome, Append(raft, raft.LeaderState!, EntryKind.Command, command))
            : new(outcome, EntryId.Zero);
    }

    /// <summary>Checks whether this member can currently accept a proposal of this size.</summary>
    public static ProposalOutcome Check(RaftState raft, int bytes)
    {
        if (raft.LeaderState is not { } leader)
            return ProposalOutcome.NotLeader;
        if (leader.TransferTarget != MemberId.None)
            return ProposalOutcome.TransferInProgress;

        // Accept a command of any size if no data is uncommitted. The caller enforces the maximum command size.
        return leader.UncommittedBytes > 0 && leader.UncommittedBytes + bytes > raft.Options.UncommittedBytesMax
            ? ProposalOutcome.Overloaded
            : ProposalOutcome.Accepted;
    }

    /// <summary>
    /// Appends an entry in the current term. A leader never removes or replaces entries (Leader Append-Only, figure 3).
    /// </summary>
    public static EntryId Append(RaftState raft, LeaderState leader, EntryKind kind, ReadOnlyMemory<byte> data)
    {
        var id = new EntryId(raft.CurrentTerm, raft.Log.Last.Index.Next);
        var entry = new LogEntry(id, kind, data);
        raft.Log.Append(entry);
        leader.AddUncommitted(entry);
        return id;
    }
}
