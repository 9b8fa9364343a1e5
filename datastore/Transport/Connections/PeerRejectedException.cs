// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Transport.Connections;

/// <summary>
/// Indicates that a peer connection was rejected. Thrown on the rejecting member, and on the caller when it receives the rejection.
/// </summary>
internal sealed class PeerRejectedException(Rejection.Types.Reason reason, string message) : Exception(message)
{
    public Rejection.Types.Reason Reason => reason;
}
