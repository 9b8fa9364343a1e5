// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server;

/// <summary>
/// Thrown when the member cannot start or cannot participate in its cluster. The message describes the problem and, if that is in the
/// settings, how to correct them. Only <see cref="Lifecycle.Stopping.ExitDiagnosis"/> advises replacing a member.
/// </summary>
internal sealed class CannotStartException(string message) : Exception(message)
{
    /// <summary>Whether the member's data is known to be damaged, so that the member must be replaced.</summary>
    public bool IsDataDamaged { get; init; }

    /// <summary>Whether the data directory is not the one that the cluster expects. The right one may still exist.</summary>
    public bool IsWrongDirectory { get; init; }

    /// <summary>The member's ID, if its data directory does not record it.</summary>
    public ulong? MemberId { get; init; }
}
