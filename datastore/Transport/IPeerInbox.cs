// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Transport;

/// <summary>Receives messages, requests and notifications for a member. All methods are thread-safe and must not block.</summary>
public interface IPeerInbox
{
    /// <summary>Receives a Raft message. The implementation may drop it.</summary>
    void Receive(Message message);

    /// <summary>Reports that a part of a frame has arrived from a member.</summary>
    void Receiving(MemberId from)
    {
    }

    /// <summary>
    /// Receives a complete, durable snapshot along with its Raft message. The receiver owns the snapshot and must install or dispose it.
    /// </summary>
    void ReceiveSnapshot(Message message, IReceivedSnapshot snapshot);

    /// <summary>Stores snapshots while they are being received.</summary>
    ISnapshotReceiver Snapshots { get; }

    /// <summary>Reports that messages to a member were probably lost.</summary>
    void Unreachable(MemberId member);

    /// <summary>
    /// Reports that connections to all of a member's peer URLs were refused, which indicates that the member is not running.
    /// </summary>
    void ConnectionRefused(MemberId member);

    /// <summary>Called when a peer reports that this member has been removed from the cluster.</summary>
    void RemovalReported(MemberId by);

    /// <summary>
    /// Called when a peer reports that this member previously used a different data directory. This member must not continue under its
    /// current ID.
    /// </summary>
    void DataLossReported(MemberId by);

    /// <summary>Whether the member has been removed from the cluster.</summary>
    bool IsRemoved(MemberId member);

    /// <summary>Executes a client request that a follower has forwarded.</summary>
    /// <exception cref="RequestRejectedException">The node rejected the request.</exception>
    /// <exception cref="CommandRejectedException">The state machine rejected the command.</exception>
    Task<ForwardResponse> ForwardAsync(ForwardRequest request, ReadConfirmation? confirmation, CancellationToken cancellation);

    /// <summary>Returns the index that a linearizable read on a follower must wait for.</summary>
    /// <exception cref="RequestRejectedException">This member is not the leader.</exception>
    Task<LogIndex> ReadIndexAsync(ReadConfirmation? confirmation, CancellationToken cancellation);

    /// <summary>Returns a hash of this member's data. Hashing can take minutes.</summary>
    Task<StateHashResponse> StateHashAsync(StateHashRequest request, CancellationToken cancellation);

    /// <summary>Returns the cluster ID and the member list, as known to this member.</summary>
    ClusterMembers GetMembers();
}
