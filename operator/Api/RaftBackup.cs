// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[KubernetesEntityShortNames("rbk")]
[Description("A RaftBackup is one full backup of a RaftCluster. It remains when the cluster is deleted.")]
[GenericAdditionalPrinterColumn(".spec.clusterRef.name", "Cluster", "string")]
[GenericAdditionalPrinterColumn(".spec.storeRef.name", "Store", "string")]
[GenericAdditionalPrinterColumn(".status.phase", "Phase", "string")]
[GenericAdditionalPrinterColumn(".status.position.revision", "Revision", "integer")]
[GenericAdditionalPrinterColumn(".status.content.keys", "Keys", "integer")]
[GenericAdditionalPrinterColumn(".status.verification.result", "Verification", "string")]
[GenericAdditionalPrinterColumn(".metadata.creationTimestamp", "Age", "date")]
[GenericAdditionalPrinterColumn(
    ".status.conditions[?(@.type==\"Completed\")].message", "Message", "string", Priority = PrinterColumnPriority.WideView)]
[JsonConverter(typeof(ResourceConverter<RaftBackup, RaftBackupSpec, RaftBackupStatus>))]
public sealed class RaftBackup : RaftResource<RaftBackupSpec, RaftBackupStatus>
{
    public const string KindName = "RaftBackup";
    public const string Plural = "raftbackups";

    public RaftBackup()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}

[Description("Source and destination of the backup.")]
public sealed class RaftBackupSpec
{
    public const string PreferFollower = "PreferFollower";
    public const string Leader = "Leader";
    public const string Retain = "Retain";
    public const string Delete = "Delete";

    [Description("RaftCluster to back up. It cannot be changed later.")]
    [Required]
    [ValidationRule("self.name == oldSelf.name", message: "clusterRef cannot be changed")]
    public LocalReference ClusterRef { get; set; } = new();

    [Description("RaftBackupStore to write to. It cannot be changed later.")]
    [Required]
    [ValidationRule("self.name == oldSelf.name", message: "storeRef cannot be changed")]
    public LocalReference StoreRef { get; set; } = new();

    [Description("Additional RaftBackupStores that receive a copy of the backup.")]
    [Items(maxItems: 8)]
    public IList<LocalReference>? CopyTo { get; set; }

    [Description("Member to read from: PreferFollower or Leader.")]
    [EnumValues(PreferFollower, Leader)]
    [DefaultValue(PreferFollower)]
    public string Source { get; set; } = PreferFollower;

    [Description("Time limit for each attempt to take, verify or copy the backup.")]
    [RangeMinimum(1)]
    [DefaultValue(3600)]
    public int DeadlineSeconds { get; set; } = 3600;

    [Description(
        "Whether to verify the completed backup with a test restore. To verify it again, set the annotation raft.io/verify to a "
        + "new value.")]
    [DefaultValue(true)]
    public bool Verify { get; set; } = true;

    [Description("Resources of the pod that verifies the backup.")]
    public VerificationPodSpec? Verification { get; set; }

    [Description("Whether the stored objects are kept (Retain) or deleted (Delete) when this resource is deleted.")]
    [EnumValues(Retain, Delete)]
    [DefaultValue(Retain)]
    public string DeletionPolicy { get; set; } = Retain;

    [Description("Seconds to wait after completion or failure before the operator deletes this resource, subject to deletionPolicy.")]
    [RangeMinimum(0)]
    public int? TtlSecondsAfterFinished { get; set; }
}

public class VerificationPodSpec
{
    [Description("CPU and memory of the pod. If unset, spec.pod.resources of the store applies.")]
    public ResourceRequirementsSpec? Resources { get; set; }

    [Description("Size limit of the emptyDir volume that holds the restored data, for example 20Gi.")]
    [Pattern(Quantities.StoragePattern)]
    public string? VolumeSize { get; set; }
}
