// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;

namespace Raft.Node;

/// <summary>Thrown when the node rejects a request or the request times out.</summary>
/// <param name="isDefiniteError">Whether the request has not taken effect and never will.</param>
public sealed class RequestRejectedException(NodeError error, bool isDefiniteError = false) : Exception(error.Message)
{
    public NodeError Error => error;

    /// <summary>Whether the request has not taken effect and never will. If false, the outcome is unknown.</summary>
    public bool IsDefiniteError => isDefiniteError;
}

/// <summary>Thrown when the leader's state machine rejects a forwarded command or a renewal.</summary>
public sealed class CommandRejectedException(StoreError error) : Exception(error.Message)
{
    public StoreError Error => error;
}
