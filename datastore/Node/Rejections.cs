// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;

namespace Raft.Node;

/// <summary>The node has rejected a request, or the request has expired.</summary>
/// <param name="isDefiniteError">Whether the request has not taken effect and never will.</param>
public sealed class RequestRejectedException(NodeError error, bool isDefiniteError = false) : Exception(error.Message)
{
    public NodeError Error => error;

    /// <summary>Whether the request has not taken effect and never will. Otherwise, its effect is unknown.</summary>
    public bool IsDefiniteError => isDefiniteError;
}

/// <summary>The leader's state machine has rejected a forwarded command.</summary>
public sealed class CommandRejectedException(StoreError error) : Exception(error.Message)
{
    public StoreError Error => error;
}
