// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport;

namespace Raft.Fuzzing.Tests.Targets;

/// <summary>Passes received messages to a test, and disposes received snapshots.</summary>
internal sealed class CallbackInbox(ISnapshotReceiver snapshots, Action<Message> received) : IPeerInbox
{
    /// <summary>Number of complete snapshots.</summary>
    public int SnapshotCount { get; private set; }

    public ISnapshotReceiver Snapshots => snapshots;

    public void Receive(Message message) => received(message);

    public void ReceiveSnapshot(Message message, IReceivedSnapshot snapshot)
    {
        snapshot.Dispose();
        SnapshotCount++;
    }

    public void Unreachable(MemberId member)
    {
    }

    public void ConnectionRefused(MemberId member)
    {
    }

    public void RemovalReported(MemberId by)
    {
    }

    public void DataLossReported(MemberId by)
    {
    }

    public bool IsRemoved(MemberId member) => member.Value == 9;

    public Task<ForwardResponse> ForwardAsync(ForwardRequest request, ReadConfirmation? confirmation, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<LogIndex> ReadIndexAsync(ReadConfirmation? confirmation, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task<StateHashResponse> StateHashAsync(StateHashRequest request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ClusterMembers GetMembers() => new();
}
