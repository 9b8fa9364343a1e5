// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Protocol;

/// <summary>
/// The cluster version determines which commands, fields and snapshot formats the members may use. See <c>docs/reference/versions.md</c>.
/// </summary>
/// <remarks>The data of versions below <see cref="Oldest"/> is the concern of each layer's folder <c>Migration</c>.</remarks>
public static class ClusterVersion
{
    /// <summary>The lowest version at which a member runs. Clusters start at it, except after <c>snapshot restore</c>.</summary>
    public const uint Oldest = 10;

    /// <summary>The lowest version with which the agent and the operator work. The previous release starts its clusters at it.</summary>
    public const uint OldestManaged = 9;

    /// <summary>The version from which members can agree on the identity of their history.</summary>
    public const uint Histories = 11;

    /// <summary>The highest version that this software supports.</summary>
    public const uint Latest = Histories;

    /// <summary>Returns the lowest version whose members understand the operation and all fields of a command.</summary>
    public static uint RequiredBy(Command command) => command switch
    {
        { RaiseClusterVersion: { } raise } => raise.Version,
        { BeginHistory: not null } => Histories,
        _ => Oldest,
    };
}
