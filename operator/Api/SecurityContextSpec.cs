// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The user and group IDs, and the SELinux label, that the pods run with.</summary>
/// <remarks>
/// The fields have no schema defaults. With defaults, leaving a field unset would require an explicit null, and <c>kubectl apply</c>, merge
/// patches and Helm all strip null values.
/// </remarks>
public sealed class SecurityContextSpec
{
    private const long NonRootId = 65532;

    /// <summary>The IDs that apply if the spec has no <see cref="SecurityContextSpec"/>.</summary>
    public static readonly SecurityContextSpec Default = new() { RunAsUser = NonRootId, RunAsGroup = NonRootId, FsGroup = NonRootId };

    [Description("User ID that the containers run as. Must not be 0.")]
    [RangeMinimum(1)]
    public long? RunAsUser { get; set; }

    [Description("Group ID that the containers run as.")]
    [RangeMinimum(0)]
    public long? RunAsGroup { get; set; }

    [Description("ID of the group that owns the files on the volumes.")]
    [RangeMinimum(0)]
    public long? FsGroup { get; set; }

    [Description("SELinux label of the containers. Pods that share a volume need the same level.")]
    public SeLinuxOptionsSpec? SeLinuxOptions { get; set; }
}

/// <summary>The parts of an SELinux label. The container runtime chooses those that are unset.</summary>
public sealed class SeLinuxOptionsSpec
{
    [Description("SELinux level, such as s0:c123,c456.")]
    public string? Level { get; set; }

    [Description("SELinux role.")]
    public string? Role { get; set; }

    [Description("SELinux type.")]
    public string? Type { get; set; }

    [Description("SELinux user.")]
    public string? User { get; set; }
}
