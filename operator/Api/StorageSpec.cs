// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Settings for the members' persistent volumes.</summary>
public sealed class StorageSpec
{
    [Description(
        "Size of each volume, in M, G, T, Mi, Gi or Ti, for example 1.5Gi. Raising it expands the volumes. Lowering it moves the members "
        + "to new volumes, one at a time.")]
    [Pattern(Quantities.StoragePattern)]
    [Length(maxLength: 12)]
    [DefaultValue("8Gi")]
    public string Size { get; set; } = "8Gi";

    [Description(
        "Storage class of the volumes. If unset, the default class of the Kubernetes cluster applies. Changing it moves the members to "
        + "new volumes, one at a time.")]
    [Length(maxLength: 253)]
    public string? StorageClassName { get; set; }

    [Description("Additional labels of the PersistentVolumeClaims, including existing ones.")]
    public IDictionary<string, string>? Labels { get; set; }

    [Description("Additional annotations of the PersistentVolumeClaims, including existing ones.")]
    public IDictionary<string, string>? Annotations { get; set; }

    [Description("Retention of volumes that are no longer used.")]
    public VolumeRetentionSpec Retention { get; set; } = new();
}

/// <summary>The retention policy for volumes that are no longer in use.</summary>
public sealed class VolumeRetentionSpec
{
    public const string Retain = "Retain";
    public const string Delete = "Delete";

    [Description("Whether the volumes of members that are removed by scaling in are kept (Retain) or deleted with their data (Delete).")]
    [EnumValues(Retain, Delete)]
    [DefaultValue(Delete)]
    public string WhenScaled { get; set; } = Delete;

    [Description(
        "Whether all volumes are kept (Retain) or deleted with their data (Delete) when the RaftCluster is deleted. A new RaftCluster with "
        + "the same name reuses retained volumes.")]
    [EnumValues(Retain, Delete)]
    [DefaultValue(Retain)]
    public string WhenDeleted { get; set; } = Retain;
}

/// <summary>The format of storage sizes.</summary>
public static class Quantities
{
    /// <summary>Matches a number with a unit suffix.</summary>
    public const string StoragePattern = "^([1-9][0-9]{0,5}([.][0-9]{1,3})?|0[.][1-9][0-9]{0,2})[MGT]i?$";
}
