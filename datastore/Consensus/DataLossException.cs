// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>Thrown when a member finds that its log or its store lacks something that it once made durable.</summary>
public sealed class DataLossException(string message) : InvariantViolationException(message)
{
    /// <summary>Whether the data itself shows no sign of the loss, so that a restart might not find it again.</summary>
    public bool IsOnlyKnownToLeader { get; init; }
}
