// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Settings for the members' persistent volumes.</summary>
[ValidationRule(
    "has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == "
    + "oldSelf.storageClassName)",
    message: "storageClassName cannot be changed")]
public sealed class StorageSpec
{
    [Description("Size of each volume, in M, G, T, Mi, Gi or Ti, for example 1.5Gi. It can grow, but not shrink.")]
    [Pattern(Quantities.StoragePattern)]
    [Length(maxLength: 12)]
    [DefaultValue("8Gi")]
    [ValidationRule(
        "double(self.find('^[0-9.]+')) * " + Quantities.Units + "[self.find('[MGT]i?$')]"
        + " >= double(oldSelf.find('^[0-9.]+')) * " + Quantities.Units + "[oldSelf.find('[MGT]i?$')]",
        message: "a volume can grow, but not shrink")]
    public string Size { get; set; } = "8Gi";

    [Description(
        "Storage class of the volumes. If unset, the default class of the Kubernetes cluster applies. It cannot be changed later.")]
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
    /// <summary>
    /// Matches a number with a unit suffix. Before Kubernetes 1.29, validation rules cannot compare arbitrary quantities.
    /// </summary>
    public const string StoragePattern = "^([1-9][0-9]{0,5}([.][0-9]{1,3})?|0[.][1-9][0-9]{0,2})[MGT]i?$";

    /// <summary>Bytes per unit, as a CEL map. CEL has no <c>quantity()</c> before Kubernetes 1.29.</summary>
    public const string Units =
        "{'M': 1e6, 'Mi': 1048576.0, 'G': 1e9, 'Gi': 1073741824.0, 'T': 1e12, 'Ti': 1099511627776.0}";
}
