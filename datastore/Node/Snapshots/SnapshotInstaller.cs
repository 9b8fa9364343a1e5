// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Leases;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Node.Requests;

namespace Raft.Node.Snapshots;

/// <summary>
/// Replaces this member's state with a snapshot from the leader (Raft paper, §7). The snapshot is durable in the store before the log is
/// reset; <see cref="Recovery"/> handles a crash between these steps.
/// </summary>
internal sealed class SnapshotInstaller(
    IStateStore state, Applier applier, LeaseExpiry leases, ProposalQueue proposals, LogCompactor logCompactor, MembershipView membership)
{
    /// <summary>The number of snapshots installed since startup.</summary>
    public long Installed { get; private set; }

    public void Install(SnapshotMetadata metadata, IReceivedSnapshot data)
    {
        state.Install(data);
        applier.Reload();
        leases.Load(metadata.Last.Index);
        Invariant.Holds(
            applier.Record.Last == metadata.Last && applier.Record.Configuration.Equals(metadata.Configuration),
            $"the snapshot must contain the state as of {metadata.Last}, but it contains {applier.Record.Last}");
        proposals.RemoveSuperseded(metadata.Last.Index);
        logCompactor.HandleSnapshot(metadata.Last.Index);
        membership.HandleChange();
        Installed++;
    }
}
