// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Node;

/// <summary>The rules that keep members of different versions consistent. The simulator overrides them to test its own checks.</summary>
internal class VersionRules
{
    public static VersionRules Standard { get; } = new();

    /// <summary>The highest cluster version that this member supports.</summary>
    public virtual uint Supported => ClusterVersion.Latest;

    public virtual uint RequiredBy(Command command) => ClusterVersion.RequiredBy(command);

    /// <summary>A command may enter the log only if every member can apply it.</summary>
    public virtual bool CanPropose(Command command, uint clusterVersion) => RequiredBy(command) <= clusterVersion;

    /// <summary>Selects the cluster version. A quorum is not enough, because all members apply the log, including learners.</summary>
    public virtual uint Agree(IReadOnlyList<uint> accepted) => accepted.Min();
}
