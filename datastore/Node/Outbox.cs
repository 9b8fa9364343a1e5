// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Node.Snapshots;

namespace Raft.Node;

/// <summary>Sends the consensus core's messages. Snapshot requests are sent later, together with the snapshot data.</summary>
internal sealed class Outbox(IPeers peers, SnapshotSender snapshots)
{
    public void Send(IReadOnlyList<Message> messages)
    {
        if (messages.Count == 0)
            return;
        if (!messages.Any(IsSnapshot))
        {
            peers.Send(messages);
            return;
        }

        peers.Send([.. messages.Where(static message => !IsSnapshot(message))]);
        foreach (var message in messages.Where(IsSnapshot))
            snapshots.Send(message);
    }

    private static bool IsSnapshot(Message message) => message.Kind == MessageKind.SnapshotRequest;
}
