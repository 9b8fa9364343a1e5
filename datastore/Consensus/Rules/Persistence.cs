// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Coordinates disk writes with the messages that depend on them (Raft paper, figure 2: "updated on stable storage before responding to
/// RPCs"). Writes are asynchronous: the member continues to work, and only the messages that depend on a write are held back.
/// </summary>
internal static class Persistence
{
    /// <summary>
    /// Whether there is anything to write. A new commit index alone does not trigger a write, unless a configuration change is waiting for
    /// it to become durable (see <see cref="Membership"/>).
    /// </summary>
    public static bool HasWrite(RaftState raft) =>
        raft.Output.Snapshot is not null
        || raft.Writes.SubmittedIndex < raft.Log.Last.Index
        || raft.Writes.SubmittedState.Term != raft.CurrentTerm
        || raft.Writes.SubmittedState.Vote != raft.VotedFor
        || (Membership.IsChangeNext(raft) && raft.Writes.SubmittedState.Commit <= raft.LastApplying);

    /// <summary>Starts a write containing all changes since the previous write.</summary>
    /// <returns>The data to write. The sequence number is 0 if there is nothing to write.</returns>
    public static (ulong Sequence, SnapshotMetadata? Snapshot, HardState? HardState, LogEntry[] Entries) StartWrite(RaftState raft)
    {
        if (!HasWrite(raft))
            return (0, null, null, []);
        var state = new HardState(raft.CurrentTerm, raft.VotedFor, raft.CommitIndex);
        HardState? changedState = state == raft.Writes.SubmittedState ? null : state;
        var entries = raft.Log.Slice(raft.Writes.SubmittedIndex.Next, raft.Log.Last.Index);
        return (raft.Writes.Start(raft.Log.Last.Index, state), raft.Output.TakeSnapshot(), changedState, entries);
    }

    public static void CompleteWrite(RaftState raft, ulong sequence)
    {
        raft.Writes.Complete(sequence);
        CommitRule.AcknowledgeOwnLog(raft);
        ReleaseMessages(raft);
    }

    /// <summary>Assigns newly held messages to the latest write, and sends any messages whose writes are already durable.</summary>
    public static void HoldMessages(RaftState raft)
    {
        raft.Writes.AssignHeldMessages();
        ReleaseMessages(raft);
    }

    /// <summary>Sends the messages whose writes are durable. A candidate's vote for itself is counted at this point.</summary>
    private static void ReleaseMessages(RaftState raft)
    {
        while (raft.Writes.TryRelease(out var message))
        {
            if (message.To != raft.Id)
                raft.Output.Messages.Add(message);
            else if (message.Term == raft.CurrentTerm)
                Election.HandleVoteResponse(raft, message);
        }
    }
}
