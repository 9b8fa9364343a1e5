// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Node.Ports;
using Raft.Serving;

namespace Raft.Node.Snapshots;

/// <summary>
/// Creates store snapshots for backups and for followers whose next log entry has already been compacted (Raft paper, §7).
/// </summary>
internal sealed class SnapshotSender(
    ConsensusModule consensus, NodePorts ports, Inbox inbox, ApplyQueue queue, Applier applier, StoreHalt halt)
{
    private readonly Dictionary<MemberId, LogIndex> _sentIndexes = [];

    /// <summary>The number of snapshots sent to other members since startup.</summary>
    public long Sent { get; private set; }

    /// <summary>Returns a copy of the current state and a view of the same state. The caller must dispose both.</summary>
    public Task<(IStateSnapshot Files, StoreView View)> CreateAsync(ConcurrentStore store) =>
        inbox.CallAsync<(IStateSnapshot, StoreView)>(call => Prepare(error =>
        {
            try
            {
                if (IsDamaged)
                    call.Reject(NodeError.Damaged);
                else if (error is null)
                    call.Complete((ports.State.TakeSnapshot(), store.OpenView()));
                else
                    call.Fail(error);
            }
            catch (IOException failure)
            {
                call.Fail(failure); // a failed backup must not stop the member
            }
        }));

    /// <summary>Takes a snapshot and sends it to a follower, together with the consensus core's request message.</summary>
    public void Send(Message message) => Prepare(error =>
    {
        if (error is not null)
            halt.Handle(new IOException("Failed to flush the store for a snapshot.", error));
        if (consensus.Role != Role.Leader || consensus.Term != message.Term)
            return;
        try
        {
            if (!IsDamaged && halt.TryRun(() => Transfer(message)))
                return;
        }
        catch (NoSpaceException)
        {
            // The consensus core asks again.
        }

        consensus.SnapshotSent(message.To, delivered: false);
    });

    /// <summary>Returns the last index of the latest snapshot that was sent to a member, or null if its transfer has failed.</summary>
    public LogIndex? GetSentIndex(MemberId member) => _sentIndexes.TryGetValue(member, out var index) ? index : null;

    private bool IsDamaged => consensus.Status.Ailment == Ailment.DamagedStore;

    private void Transfer(Message message)
    {
        // Take the metadata from the applied record, because the store may lag behind the entries that the consensus core has returned.
        var (record, snapshot) = (applier.Record, ports.State.TakeSnapshot());
        _sentIndexes[message.To] = record.Last.Index;
        Sent++;
        ports.Peers.SendSnapshot(
            message with { Snapshot = new SnapshotMetadata(record.Last, record.Configuration) },
            snapshot,
            isDelivered => inbox.Post(() =>
            {
                if (!isDelivered && GetSentIndex(message.To) == record.Last.Index)
                    _sentIndexes.Remove(message.To);
                consensus.SnapshotSent(message.To, isDelivered);
            }));
    }

    /// <summary>
    /// Flushes the store and then invokes the callback, so that taking the snapshot blocks the event loop for only milliseconds. While
    /// the store is written in the background, the snapshot is postponed, because the store may be ahead of the applied record.
    /// </summary>
    private void Prepare(Action<Exception?> copy) => inbox.PostWhenCompleted(ports.State.FlushAsync(), error =>
    {
        if (queue.IsBusy)
            queue.PostponeUntilCompleted(() => Prepare(copy));
        else
            copy(error);
    });
}
