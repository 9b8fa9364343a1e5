// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Ports;

/// <summary>
/// Sends messages to the other members. The methods return immediately and do not throw. Delivery is best-effort, because Raft tolerates
/// message loss.
/// </summary>
public interface IPeers
{
    /// <summary>Replaces the members and their peer URLs. Connections to removed members are closed.</summary>
    void Update(IReadOnlyDictionary<MemberId, IReadOnlyList<string>> peerUrls);

    /// <summary>
    /// Sends messages. Each receiver gets its messages in order. If a send queue is full, new messages are dropped.
    /// </summary>
    void Send(IReadOnlyList<Message> messages);

    /// <summary>Sends a snapshot and disposes it.</summary>
    /// <param name="message">The message that describes the snapshot.</param>
    /// <param name="completed">Called once, from any thread. The argument is true if the receiver has stored the complete snapshot.</param>
    void SendSnapshot(Message message, IStateSnapshot snapshot, Action<bool> completed);
}
