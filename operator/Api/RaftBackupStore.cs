// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[KubernetesEntityShortNames("rbst")]
[Description("A RaftBackupStore is a bucket or volume that holds the backups of RaftClusters in the same namespace.")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Reachable\")].status", "Reachable", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Reachable\")].reason", "Reason", "string")]
[GenericAdditionalPrinterColumn(".status.probedAt", "Probed", "date")]
[GenericAdditionalPrinterColumn(".metadata.creationTimestamp", "Age", "date")]
[GenericAdditionalPrinterColumn(
    ".status.conditions[?(@.type==\"Reachable\")].message", "Message", "string", Priority = PrinterColumnPriority.WideView)]
[JsonConverter(typeof(ResourceConverter<RaftBackupStore, RaftBackupStoreSpec, RaftBackupStoreStatus>))]
public sealed class RaftBackupStore : RaftResource<RaftBackupStoreSpec, RaftBackupStoreStatus>
{
    public const string KindName = "RaftBackupStore";
    public const string Plural = "raftbackupstores";

    public RaftBackupStore()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}

[Description("Observed state of the store, with the condition Reachable. The operator writes it.")]
public sealed record RaftBackupStoreStatus : JobOwnerStatus
{
    [Description("Time of the last successful probe.")]
    public DateTime? ProbedAt { get; set; }

    [Description("Resource generation and value of the annotation raft.io/probe at the last successful probe.")]
    public string? ProbeTrigger { get; set; }

    [Description("Clusters with backups at the last successful probe: first those of this namespace, and the newest first.")]
    public IList<StoredClusterStatus>? Clusters { get; set; }

    [Description("Whether the last probe has listed only this namespace, for a new cluster. The other entries are from an earlier probe.")]
    public bool? Partial { get; set; }

    [Description("Number of further clusters that do not fit into the list.")]
    public int? OmittedClusters { get; set; }

    [Description("RaftClusters that were waiting for a probe before they form, with its answer.")]
    public IList<NewClusterStatus>? NewClusters { get; set; }
}

/// <summary>Whether a store has backups under the name of a cluster that has not formed yet.</summary>
public sealed record NewClusterStatus
{
    [Description("UID of the RaftCluster.")]
    public string Uid { get; set; } = string.Empty;

    [Description("Whether the store has backups of an earlier cluster with its namespace and name.")]
    public bool HasBackups { get; set; }
}

/// <summary>The backups of one cluster in a store.</summary>
public sealed record StoredClusterStatus
{
    [Description("Namespace of the cluster.")]
    public string Namespace { get; set; } = string.Empty;

    [Description("Name of the cluster.")]
    public string Name { get; set; } = string.Empty;

    [Description("ID of the cluster, in hexadecimal. A later history with the same ID has a suffix, such as .2.")]
    public string ClusterId { get; set; } = string.Empty;

    [Description("Number of backups.")]
    public int Backups { get; set; }

    [Description("Time of the oldest backup.")]
    public DateTime FirstBackupAt { get; set; }

    [Description("Time of the newest backup.")]
    public DateTime LastBackupAt { get; set; }

    [Description("Size of the backups and the archive, in bytes.")]
    public long? StoredBytes { get; set; }

    [Description("Number of keys in the newest readable backup.")]
    public long? Keys { get; set; }

    [Description("Revision of that backup.")]
    public long? Revision { get; set; }

    [Description("Range for point-in-time recovery.")]
    public RecoverableRangeStatus? Recoverable { get; set; }

    [Description("All ranges that can be restored, in order, if there are gaps between them.")]
    public IList<RecoverableRangeStatus>? Ranges { get; set; }

    [Description("ID of the history that this one continues.")]
    public string? Parent { get; set; }

    [Description("Time of the parent's state from which it continues.")]
    public DateTime? ForkAt { get; set; }

    [Description("True if an automatic restore would select this history.")]
    public bool? Latest { get; set; }

    [Description("Why a backup cannot be read, for example KeyMissing.")]
    public string? Problem { get; set; }
}
