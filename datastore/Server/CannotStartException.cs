// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>
/// Thrown when the member cannot start or cannot participate in its cluster. The message describes the problem and how to fix it.
/// </summary>
internal sealed class CannotStartException(string message) : Exception(message)
{
    /// <summary>Whether the member's data is known to be damaged, so that the member must be replaced.</summary>
    public bool IsDataDamaged { get; init; }
}
