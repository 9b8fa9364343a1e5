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
    IStateStore state, ApplyQueue queue, Applier applier, LeaseExpiry leases, ProposalQueue proposals, LogCompactor logCompactor,
    MembershipView membership, Action<LogWrite> append)
{
    /// <summary>The log writes that wait until the installed snapshot is durable, or null if it is.</summary>
    private List<LogWrite>? _heldWrites;

    /// <summary>The number of snapshots installed since startup.</summary>
    public long Installed { get; private set; }

    /// <summary>Starts a log write, or holds it back. The first write after a snapshot resets the log.</summary>
    public void Append(LogWrite write)
    {
        if (_heldWrites is null)
            append(write);
        else
            _heldWrites.Add(write);
    }

    /// <summary>Switches to the snapshot at once. Its syncs run in the background, so that the member still answers the leader.</summary>
    public void Install(SnapshotMetadata metadata, IReceivedSnapshot data)
    {
        var persist = state.SwitchTo(data);
        applier.Reload();
        leases.Load(metadata.Last.Index);
        Invariant.Holds(
            applier.Record.Last == metadata.Last && applier.Record.Configuration.Equals(metadata.Configuration),
            $"the snapshot must contain the state as of {metadata.Last}, but it contains {applier.Record.Last}");
        proposals.RemoveSuperseded(metadata.Last.Index);
        logCompactor.HandleSnapshot(metadata.Last.Index);
        membership.HandleChange();
        var held = _heldWrites = [];
        queue.Pause(persist, () =>
        {
            _heldWrites = null;
            held.ForEach(append);
            Installed++;
        });
    }
}
