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
        inbox.CallAsync<(IStateSnapshot, StoreView)>(call => Take(isWanted: static () => true, (snapshot, error) =>
        {
            if (snapshot is not null)
                call.Complete((snapshot, store.OpenView()));
            else if (IsDamaged)
                call.Reject(NodeError.Damaged);
            else
                call.Fail(error!); // a failed backup must not stop the member
        }));

    /// <summary>Takes a snapshot and sends it to a follower, together with the consensus core's request message.</summary>
    public void Send(Message message)
    {
        bool IsLeading() => consensus.Role == Role.Leader && consensus.Term == message.Term;

        Take(IsLeading, (snapshot, error) =>
        {
            // A failed snapshot must not stop the member. The consensus core asks again after a pause.
            if (error is not null && ports.IsDamage(error))
                halt.Handle(error);
            else if (error is not null)
                ports.Warn($"Cannot take a snapshot for member {message.To}; trying again later. {error.Message}");
            if (!IsLeading())
                snapshot?.Dispose();
            else if (snapshot is null)
                consensus.SnapshotSent(message.To, delivered: false);
            else
                Transfer(message, snapshot);
        });
    }

    /// <summary>Returns the last index of the latest snapshot that was sent to a member, or null if its transfer has failed.</summary>
    public LogIndex? GetSentIndex(MemberId member) => _sentIndexes.TryGetValue(member, out var index) ? index : null;

    private bool IsDamaged => consensus.Status.Ailment == Ailment.DamagedStore;

    private void Transfer(Message message, IStateSnapshot snapshot)
    {
        // Take the metadata from the applied record, because the store may lag behind the entries that the consensus core has returned.
        var record = applier.Record;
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
    /// Takes a snapshot in the background, because its syncs can outlast an election timeout. No entry is applied meanwhile, so the
    /// snapshot matches the applied record. The flush beforehand keeps that pause short.
    /// </summary>
    /// <param name="done">Gets the snapshot or an error. It gets neither if the store is damaged, or the snapshot is not wanted.</param>
    private void Take(Func<bool> isWanted, Action<IStateSnapshot?, Exception?> done) =>
        inbox.PostWhenCompleted(ports.State.FlushAsync(), error =>
        {
            IStateSnapshot? snapshot = null;
            if (queue.IsBusy)
                queue.PostponeUntilCompleted(() => Take(isWanted, done));
            else if (error is not null || IsDamaged || !isWanted())
                done(null, error);
            else
                queue.Pause(Copy, () => done(snapshot, error));

            void Copy()
            {
                try
                {
                    snapshot = ports.State.TakeSnapshot();
                }
                catch (Exception failure)
                {
                    error = failure;
                }
            }
        });
}
