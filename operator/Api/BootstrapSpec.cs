// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The data from which a new cluster starts.</summary>
[ValidationRule(
    "(has(self.backup) ? 1 : 0) + (has(self.etcd) ? 1 : 0) + (has(self.etcdSnapshot) ? 1 : 0) + (has(self.follow) ? 1 : 0) == 1",
    message: "set exactly one of backup, etcd, etcdSnapshot and follow")]
public sealed class BootstrapSpec
{
    public const long BumpRevisionMax = 100_000_000_000_000;

    internal const string BumpRevisionDescription =
        "Amount to add to the revision. 0 keeps the revision and the history. If unset, the revision jumps to the clock, so that none is "
        + "used twice.";

    [Description("Restores a backup of a RaftCluster.")]
    public BackupBootstrapSpec? Backup { get; set; }

    [Description("Mirrors a running etcd cluster, or one prefix of it. Unlike follow, it needs no root role, and changes the revisions.")]
    public EtcdBootstrapSpec? Etcd { get; set; }

    [Description("Restores a file from `etcdctl snapshot save`.")]
    public EtcdSnapshotBootstrapSpec? EtcdSnapshot { get; set; }

    [Description(
        "Makes the cluster a standby of etcd or of another RaftCluster, until `kubectl raft promote`. Removing the field only stops "
        + "the agent, and changing it never imports again. A new RaftCluster continues from the retained volumes of such a standby.")]
    public FollowSpec? Follow { get; set; }
}

/// <summary>The source of a standby.</summary>
public sealed class FollowSpec
{
    public const int DefaultPromotionTimeoutSeconds = 120;

    [Description("Client URLs of the source.")]
    [Required]
    [Items(minItems: 1, maxItems: 16)]
    public IList<string> Endpoints { get; set; } = [];

    [Description("Secret (ca.crt, and optionally tls.crt and tls.key) for connections to the source.")]
    public LocalReference? TlsSecretRef { get; set; }

    [Description("Secret (username, password) of a user with the root role in the source.")]
    public LocalReference? UserSecretRef { get; set; }

    [Description("Longest time for which a planned promotion freezes a running source, unless a user has confirmed its stop.")]
    [RangeMinimum(1)]
    [DefaultValue(DefaultPromotionTimeoutSeconds)]
    public int PromotionTimeoutSeconds { get; set; } = DefaultPromotionTimeoutSeconds;
}

/// <summary>Selects the backup to restore.</summary>
[ValidationRule("has(self.name) != has(self.storeRef)", message: "set exactly one of name and storeRef")]
[ValidationRule(
    "has(self.storeRef) || !(has(self.clusterName) || has(self.clusterNamespace) || has(self.clusterId))",
    message: "clusterName, clusterNamespace and clusterId require storeRef")]
public sealed class BackupBootstrapSpec
{
    private const string NamePattern = "^[a-z0-9][a-z0-9.-]{0,62}$";

    [Description("Name of a completed RaftBackup in the same namespace.")]
    [Pattern(LocalReference.NamePattern)]
    [Length(maxLength: 253)]
    public string? Name { get; set; }

    [Description("RaftBackupStore in which to find the newest intact backup before the target. No RaftBackup resource is needed.")]
    public LocalReference? StoreRef { get; set; }

    [Description(
        "Whether the cluster starts empty if the store has no backup of it, and from its retained volumes if they exist. clusterName and "
        + "clusterNamespace then default to those of this cluster. A store that cannot be read never counts as empty.")]
    public bool? Optional { get; set; }

    [Description("Name of the cluster that was backed up. Required only if the store contains backups of several clusters.")]
    [Pattern(NamePattern)]
    public string? ClusterName { get; set; }

    [Description("Namespace of the cluster that was backed up. Required only if its name is ambiguous.")]
    [Pattern(NamePattern)]
    public string? ClusterNamespace { get; set; }

    [Description("ID of the history to restore, as `kubectl raft backups` shows it. Required only if the restore asks for it.")]
    [Pattern(@"^[1-9a-f][0-9a-f]{0,15}(\.[1-9][0-9]{0,8})?$")]
    public string? ClusterId { get; set; }

    [Description(
        "Point to which the archived log is replayed. If unset, a named backup is restored as it is, and a restore from a store "
        + "continues to the latest archived state.")]
    public RestoreTargetSpec? Target { get; set; }

    [Description(BootstrapSpec.BumpRevisionDescription)]
    [RangeMinimum(0)]
    [RangeMaximum(BootstrapSpec.BumpRevisionMax)]
    public long? BumpRevision { get; set; }
}

/// <summary>The target of a point-in-time recovery.</summary>
[ValidationRule(
    "(self.latest ? 1 : 0) + (has(self.time) ? 1 : 0) + (has(self.revision) ? 1 : 0) + (has(self.logIndex) ? 1 : 0) == 1",
    message: "set exactly one of latest, time, revision and logIndex")]
public sealed class RestoreTargetSpec
{
    [Description("Restores the last archived entry.")]
    [DefaultValue(false)]
    public bool Latest { get; set; }

    [Description("Restores the state at this time, according to the clocks of the members.")]
    [Pattern(TimeConverter.Pattern)]
    [JsonConverter(typeof(TimeConverter))]
    public DateTime? Time { get; set; }

    [Description("Restores the state after the entry that created this revision.")]
    [RangeMinimum(1)]
    public long? Revision { get; set; }

    [Description("Restores the state after the log entry with this index.")]
    [RangeMinimum(1)]
    public long? LogIndex { get; set; }

    [Description("Whether to omit the entry that matches the target exactly.")]
    [DefaultValue(false)]
    public bool Exclusive { get; set; }
}

/// <summary>The etcd cluster to migrate from.</summary>
public sealed class EtcdBootstrapSpec
{
    public const string Copy = "Copy";
    public const string Follow = "Follow";

    [Description("Client URLs of the etcd members.")]
    [Required]
    [Items(minItems: 1, maxItems: 16)]
    public IList<string> Endpoints { get; set; } = [];

    [Description("Secret (tls.crt, tls.key, ca.crt) for connections to etcd.")]
    public LocalReference? TlsSecretRef { get; set; }

    [Description("Secret (username, password) of an etcd user.")]
    public LocalReference? UserSecretRef { get; set; }

    [Description("Copies only keys with this prefix. By default, all keys are copied.")]
    public string? Prefix { get; set; }

    [Description("Whether to copy the data once (Copy), or to apply changes until the annotation raft.io/cutover=true is set (Follow).")]
    [EnumValues(Copy, Follow)]
    [DefaultValue(Follow)]
    public string Mode { get; set; } = Follow;
}

/// <summary>The etcd snapshot file to restore.</summary>
public sealed class EtcdSnapshotBootstrapSpec
{
    [Description("RaftBackupStore that contains the file.")]
    [Required]
    public LocalReference StoreRef { get; set; } = new();

    [Description("Object name of the unencrypted file, relative to the prefix of the store.")]
    [Required]
    [Length(minLength: 1, maxLength: 1024)]
    public string Key { get; set; } = string.Empty;

    [Description(BootstrapSpec.BumpRevisionDescription)]
    [RangeMinimum(0)]
    [RangeMaximum(BootstrapSpec.BumpRevisionMax)]
    public long? BumpRevision { get; set; }
}
