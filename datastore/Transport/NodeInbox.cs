// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Transport;

/// <summary>
/// Passes messages, requests and notifications to a node. The node depends on the transport, and the transport on this inbox, so the inbox
/// is created first. Messages are dropped until <see cref="Attach"/> is called.
/// </summary>
/// <param name="snapshots">Stores snapshots while they are being received.</param>
/// <param name="removalReported">Called once, when a peer reports that this member has been removed from the cluster.</param>
/// <param name="dataLossReported">Called once, when a peer reports that this member has lost its data.</param>
public sealed class NodeInbox(
    ulong clusterId, ISnapshotReceiver snapshots, Action<MemberId> removalReported, Action<MemberId> dataLossReported) : IPeerInbox
{
    private volatile Node.Node? _node;
    private int _isRemovalReported;
    private int _isDataLossReported;

    public ISnapshotReceiver Snapshots => snapshots;

    /// <summary>Computes the hash of this member's data when a peer runs a corruption check.</summary>
    public Func<StateHashRequest, CancellationToken, Task<StateHashResponse>>? Hash { get; set; }

    /// <summary>Starts passing messages to the node.</summary>
    public void Attach(Node.Node node) => _node = node;

    public void Receive(Message message) => _node?.Receive(message);

    public void Receiving(MemberId from) => _node?.Receiving(from);

    public void ReceiveSnapshot(Message message, IReceivedSnapshot snapshot)
    {
        if (_node is { } node)
        {
            node.ReceiveSnapshot(message, snapshot);
        }
        else
        {
            snapshot.Dispose();
        }
    }

    public void Unreachable(MemberId member) => _node?.Unreachable(member);

    public void ConnectionRefused(MemberId member) => _node?.ConnectionRefused(member);

    public void RemovalReported(MemberId by)
    {
        // Invoke the callback only once, because every peer reports the removal on every connection attempt.
        if (Interlocked.Exchange(ref _isRemovalReported, 1) == 0)
        {
            removalReported(by);
        }
    }

    public void DataLossReported(MemberId by)
    {
        if (Interlocked.Exchange(ref _isDataLossReported, 1) == 0)
        {
            dataLossReported(by);
        }
    }

    public bool IsRemoved(MemberId member) => _node?.IsRemoved(member) ?? false;

    public Task<ForwardResponse> ForwardAsync(ForwardRequest request, ReadConfirmation? confirmation, CancellationToken cancellation) =>
        RequireNode().HandleForwardedAsync(request, confirmation);

    public Task<LogIndex> ReadIndexAsync(ReadConfirmation? confirmation, CancellationToken cancellation) =>
        RequireNode().ReadIndexAsync(confirmation);

    public Task<StateHashResponse> StateHashAsync(StateHashRequest request, CancellationToken cancellation) =>
        Hash?.Invoke(request, cancellation) ?? throw new InvalidOperationException("the member is starting");

    public ClusterMembers GetMembers() => new() { ClusterId = clusterId, Members = { _node?.Members ?? [] } };

    private Node.Node RequireNode() => _node ?? throw new RequestRejectedException(NodeError.NotLeader, isDefiniteError: true);
}
