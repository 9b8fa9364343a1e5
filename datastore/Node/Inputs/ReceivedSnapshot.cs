// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Node.Inputs;

/// <summary>A snapshot from the leader.</summary>
/// <param name="message">The message that describes the snapshot.</param>
/// <param name="data">The snapshot data, which is complete and durable. It is deleted unless it is installed.</param>
/// <param name="process">Handles the snapshot in the event loop.</param>
internal sealed class ReceivedSnapshot(Message message, IReceivedSnapshot data, Action<ReceivedSnapshot> process) : Input
{
    public Message Message => message;

    public IReceivedSnapshot Data => data;

    public override void Process() => process(this);

    public override void Reject(NodeError error) => data.Dispose();
}
