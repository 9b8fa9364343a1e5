// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Uses a snapshot to catch up a member whose next log entry has already been compacted (Raft paper, §7). The consensus core decides when a
/// snapshot is sent and installed; the caller transfers the data.
/// </summary>
internal static class Snapshots
{
    /// <summary>The longest pause after a failed transfer, in election timeouts.</summary>
    private const int PauseTimeoutsMax = 10;

    /// <summary>The longest pause after a wasted snapshot, as a multiple of its transfer time and in election timeouts.</summary>
    private const int PauseTransfersMax = 4;
    private const int WastedPauseTimeoutsMax = 600;

    /// <summary>Requests a snapshot transfer. The caller adds the metadata and the data.</summary>
    public static void Send(RaftState raft, Progress member)
    {
        if (member.IsCatchingUpFromSnapshot)
        {
            // The member's disk or link is slower than the writes, so the next snapshot would probably be wasted too.
            member.IsCatchingUpFromSnapshot = false;
            var pause = member.TransferTicks * Math.Min(++member.WastedSnapshots, PauseTransfersMax);
            member.SnapshotPause = Math.Clamp(pause, 1, WastedPauseTimeoutsMax * raft.Options.ElectionTicks);
            return;
        }

        member.BecomeSnapshot();
        raft.Send(new Message
        {
            Kind = MessageKind.SnapshotRequest,
            From = raft.Id,
            To = member.Id,
            Term = raft.CurrentTerm,
            Commit = raft.CommitIndex,
        });
    }

    public static void HandleSent(RaftState raft, MemberId to, bool isDelivered)
    {
        if (raft.LeaderState?.Find(to) is not { State: ReplicationState.Snapshot } member)
            return;
        if (isDelivered)
        {
            // The member responds once it has installed the snapshot. Tick handles the case where no response arrives.
            member.TicksSinceSnapshot = 0;
            member.FailedSnapshots = 0;
            member.IsCatchingUpFromSnapshot = true;
        }
        else
        {
            member.BecomeProbe(member.Match.Next);
            member.PauseProbing();

            // The cause, such as a full disk, may last, and each attempt takes disk and network capacity from the healthy members.
            member.SnapshotPause = Math.Min(member.FailedSnapshots++, PauseTimeoutsMax) * raft.Options.ElectionTicks;
        }
    }

    /// <summary>
    /// Follows the transfers. Probes members that have not acknowledged a delivered snapshot, because they may have crashed before
    /// installing it.
    /// </summary>
    public static void Tick(RaftState raft, LeaderState leader)
    {
        foreach (var member in leader.Members)
        {
            member.SnapshotPause = Math.Max(0, member.SnapshotPause - 1);
            if (member is { State: ReplicationState.Snapshot, TicksSinceSnapshot: < 0 })
                member.TransferTicks++;
            if (member.State == ReplicationState.Replicate && member.Match >= raft.Log.Base.Index)
                (member.IsCatchingUpFromSnapshot, member.WastedSnapshots) = (false, 0);

            if (member.State == ReplicationState.Snapshot
                && member.TicksSinceSnapshot >= 0
                && ++member.TicksSinceSnapshot > 2 * raft.Options.ElectionTicks)
            {
                member.BecomeProbe(raft.Log.Last.Index.Next);
            }
        }
    }

    public static void HandleSnapshotRequest(RaftState raft, Message request)
    {
        if (request.Snapshot is not { } snapshot)
            return;
        if (raft.Rules.IsNewerSnapshot(snapshot.Last.Index, raft.CommitIndex))
        {
            // If the log already contains the snapshot's last entry, it also contains all earlier entries, so committing them is enough.
            if (raft.Log.Contains(snapshot.Last))
                raft.CommitTo(snapshot.Last.Index);
            else
                raft.InstallSnapshot(snapshot);
        }

        AppendEntries.Accept(raft, request.From, raft.CommitIndex);
    }
}
