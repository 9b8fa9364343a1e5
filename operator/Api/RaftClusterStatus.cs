// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The observed state of a cluster.</summary>
/// <remarks>
/// The IDs, <see cref="Bootstrapped"/>, <see cref="Mirroring"/>, <see cref="Recovery"/>, <see cref="RestoreInPlace"/> and
/// <see cref="FencedVolumes"/> have a dedicated field manager. The operator records them before it acts on them. It derives all other
/// fields from the latest observation.
/// </remarks>
[Description("Observed state of the cluster. The operator writes it.")]
public sealed class RaftClusterStatus
{
    [Description(
        "Current activity: Creating, Running, Scaling, Updating, Moving, Healing, Restoring, Degraded, QuorumLost, Hibernated, Waking, "
        + "Paused, Invalid or Deleting. In place of Running, a standby has Following or Stalled, and its frozen source has Frozen.")]
    public string? Phase { get; set; }

    [Description("The phase or, while the cluster needs a user, Stalled and the reason. kubectl get shows it.")]
    public string? Summary { get; set; }

    [Description("Number of further members that can fail without a loss of quorum. Unset without a quorum.")]
    public int? FaultTolerance { get; set; }

    [Description("Generation of the resource that this status describes.")]
    public long? ObservedGeneration { get; set; }

    [Description("ID of the Raft cluster, in hexadecimal. Only a recovery or a restore in place changes it.")]
    public string? ClusterId { get; set; }

    [Description("ID of the first member, in hexadecimal. Only a recovery or a restore in place changes it.")]
    public string? FirstMemberId { get; set; }

    [Description("Whether the cluster has been bootstrapped. The operator never bootstraps a cluster twice.")]
    public bool? Bootstrapped { get; set; }

    [Description("Previous IDs of the Raft cluster, in hexadecimal. The operator replaces volumes that hold data from these clusters.")]
    public IList<string>? FormerClusterIds { get; set; }

    [Description("Whether data is still being copied from spec.bootstrap.etcd. The operator never restarts a finished mirror.")]
    public bool? Mirroring { get; set; }

    [Description("Progress and result of the restore or the migration.")]
    [XMapType(XMapType.Atomic)]
    public BootstrapStatus? Bootstrap { get; set; }

    [Description("State of a standby, or of a source that is frozen for the promotion of one.")]
    [XMapType(XMapType.Atomic)]
    public FollowStatus? Standby { get; set; }

    [Description("State of the latest recovery from quorum loss. Unset if the operator has never proposed one.")]
    public RecoveryStatus? Recovery { get; set; }

    [Description("State of the latest restore in place. Unset if none has been requested.")]
    public InPlaceStatus? RestoreInPlace { get; set; }

    [Description("Persistent volumes of fenced members. They may contain writes that were lost in a recovery.")]
    public IList<FencedVolume>? FencedVolumes { get; set; }

    [Description("Name of the leader.")]
    public string? Leader { get; set; }

    [Description("Members and pods of the cluster.")]
    [XListType(XListType.Map)]
    [XListMapKeys("name")]
    public IList<MemberStatus>? Members { get; set; }

    [Description("Number of pods.")]
    public int? Replicas { get; set; }

    [Description("Number of healthy voting members.")]
    public int? ReadyReplicas { get; set; }

    [Description("Number of pods with the current template.")]
    public int? UpdatedReplicas { get; set; }

    [Description("Label selector of the pods, for kubectl scale and autoscalers.")]
    public string? Selector { get; set; }

    [Description("Version of the members. During a rolling update, the previous version.")]
    public string? CurrentVersion { get; set; }

    [Description("Image of the members. During an upgrade, the previous image.")]
    public string? CurrentImage { get; set; }

    [Description("Cluster version, which determines the features in use and the oldest software that can run.")]
    public int? ClusterVersion { get; set; }

    [Description("State of the latest upgrade.")]
    [XMapType(XMapType.Atomic)]
    public UpgradeStatus? Upgrade { get; set; }

    [Description("Pod template for new pods, as JSON, while that of the spec waits for a hold, an upgrade or the end of parking.")]
    public string? HeldTemplate { get; set; }

    [Description("Certificate Secrets in use. They follow spec.tls once the running members can work with the new ones.")]
    [XMapType(XMapType.Atomic)]
    public SecretsStatus? Secrets { get; set; }

    [Description("Why the operator has withdrawn an additional pod that could not start.")]
    [XMapType(XMapType.Atomic)]
    public WithdrawalStatus? Withdrawal { get; set; }

    [Description("Time at which the operator began to restart members for spec.placement.rebalance. Unset once they are spread.")]
    public DateTime? RebalancedAt { get; set; }

    [Description("Minute in which the members last compacted their oldest history, because the store was nearly full.")]
    public DateTime? QuotaCompactedAt { get; set; }

    [Description("Backups of the cluster. With a RaftBackupSchedule, the cluster also has the conditions BackedUp and Archiving.")]
    [XMapType(XMapType.Atomic)]
    public ClusterBackupStatus? Backup { get; set; }

    [Description("Time at which the cluster lost quorum. Unset while it has a quorum.")]
    public DateTime? QuorumMissingSince { get; set; }

    [Description("State of authentication and of the NetworkPolicy.")]
    public AccessStatus? Access { get; set; }

    [Description("Whether the cluster may contain quotas from RaftQuotas.")]
    public bool? HasQuotas { get; set; }

    [Description("Actions that a person can take for the problems in the conditions, the most important one first.")]
    [XListType(XListType.Atomic)]
    public IList<ClusterAction>? Actions { get; set; }

    [Description("Conditions of the cluster, such as Ready, Available, Progressing, Degraded, QuorumLost, QuorumAtRisk and SpecValid.")]
    [XListType(XListType.Map)]
    [XListMapKeys("type")]
    public IList<ClusterCondition>? Conditions { get; set; }
}

/// <summary>The observed state of one member.</summary>
public sealed class MemberStatus
{
    [Description("Name of the member and its pod.")]
    [Required]
    public string Name { get; set; } = string.Empty;

    [Description("Ordinal of the pod.")]
    public int Ordinal { get; set; }

    [Description("ID of the member, in hexadecimal. IDs are never reused.")]
    public string? Id { get; set; }

    [Description("Leader, Follower or Learner; None if the pod is not a member yet; Unknown if no quorum responds.")]
    public string? Role { get; set; }

    [Description("True if the member was a learner when a quorum last responded.")]
    public bool? Learner { get; set; }

    [Description("Time since which the member has not kept up with the leader.")]
    public DateTime? LaggingSince { get; set; }

    [Description("The data that the member still has to receive. Unset once it has caught up.")]
    [XMapType(XMapType.Atomic)]
    public CatchUpStatus? CatchUp { get; set; }

    [Description("Healthy, Lagging, Unhealthy, Waiting (uninitialized) or Unknown (no response).")]
    public string? Health { get; set; }

    [Description("Fault of a member that is running, for example StalledDisk.")]
    public string? Ailment { get; set; }

    [Description("Version of the server.")]
    public string? Version { get; set; }

    [Description("Image of the pod.")]
    public string? Image { get; set; }

    [Description("Index of the last log entry that the member had applied when the status last changed for another reason.")]
    public long? AppliedIndex { get; set; }

    [Description("UID of the pod.")]
    public string? PodUid { get; set; }

    [Description("UID of the PersistentVolumeClaim.")]
    public string? VolumeUid { get; set; }

    [Description("Node that the pod is scheduled on. Without a quorum, the last known node of the member.")]
    public string? Node { get; set; }

    [Description("Recent exits of the server that may indicate damaged data.")]
    [XMapType(XMapType.Atomic)]
    public MemberFailure? Failure { get; set; }
}

/// <summary>The progress of a member that is behind the leader.</summary>
public sealed record CatchUpStatus
{
    [Description("Number of log entries that the leader has applied, but the member has not.")]
    public long RemainingEntries { get; set; }

    [Description("Bytes of a snapshot that the leader still has to send. Unset unless a transfer is in progress.")]
    public long? RemainingBytes { get; set; }

    [Description("Lowest remainingEntries so far. Only a lower value counts as progress.")]
    public long? LowestEntries { get; set; }

    [Description("Lowest remainingBytes so far. Only a lower value counts as progress, so a repeated transfer does not.")]
    public long? LowestBytes { get; set; }

    [Description("Time of the latest progress.")]
    public DateTime? ProgressAt { get; set; }
}

/// <summary>Records that a member's server has exited, possibly repeatedly, with a given exit code.</summary>
public sealed class MemberFailure
{
    [Description("Exit code of the server.")]
    public int ExitCode { get; set; }

    [Description("Restart count of the container when the operator first observed this exit code.")]
    public int SinceRestart { get; set; }
}

/// <summary>A condition in the format of <c>metav1.Condition</c>.</summary>
public sealed class ClusterCondition
{
    [Description("Type of the condition, for example Available.")]
    [Required]
    public string Type { get; set; } = string.Empty;

    [Description("True, False or Unknown.")]
    [Required]
    public string Status { get; set; } = string.Empty;

    [Description("Reason for the status, as one word in CamelCase.")]
    public string? Reason { get; set; }

    [Description("Human-readable explanation of the status.")]
    public string? Message { get; set; }

    [Description("Time at which the status last changed.")]
    public DateTime? LastTransitionTime { get; set; }

    [Description("Generation of the resource that this condition describes.")]
    public long? ObservedGeneration { get; set; }
}

/// <summary>The condition types that appear in the status.</summary>
public static class ConditionTypes
{
    /// <summary>Every kind: the resource has reached its spec, and can be used.</summary>
    public const string Ready = "Ready";

    /// <summary>Every kind: the operator is working towards the spec. Absent otherwise.</summary>
    public const string Reconciling = "Reconciling";

    /// <summary>Every kind: the resource needs a user to become ready. Absent otherwise.</summary>
    public const string Stalled = "Stalled";

    /// <summary>The cluster accepts reads and writes: it has a leader, a healthy quorum, and space for new data.</summary>
    public const string Available = "Available";

    /// <summary>The operator is changing the cluster, or is waiting to do so.</summary>
    public const string Progressing = "Progressing";

    /// <summary>Fewer members are healthy than desired.</summary>
    public const string Degraded = "Degraded";

    /// <summary>The cluster has been without a quorum for longer than the grace period allowed for restarts.</summary>
    public const string QuorumLost = "QuorumLost";

    /// <summary>A recovery from quorum loss awaits approval. Absent until the cluster has lost its quorum.</summary>
    public const string RecoveryProposed = "RecoveryProposed";

    /// <summary>A restore or a migration is loading data. Absent if the cluster started empty.</summary>
    public const string Restoring = "Restoring";

    /// <summary>A restore in place is being prepared or carried out. Absent until this is first requested.</summary>
    public const string RestoringInPlace = "RestoringInPlace";

    /// <summary>The cluster has restored itself from a backup within the last day. Absent until this happens.</summary>
    public const string DataRestored = "DataRestored";

    /// <summary>The last attempt to load the data has failed. Absent if the cluster started empty.</summary>
    public const string BootstrapFailed = "BootstrapFailed";

    /// <summary>The store has reached its quota, so the cluster rejects writes that add data.</summary>
    public const string NoSpace = "NoSpace";

    /// <summary>The spec is valid for this cluster.</summary>
    public const string SpecValid = "SpecValid";

    /// <summary>
    /// The cluster has no name conflicts with objects that it does not own. While this condition is false, the operator makes no changes.
    /// </summary>
    public const string ObjectsOwned = "ObjectsOwned";

    /// <summary>Every volume has the desired size.</summary>
    public const string StorageResized = "StorageResized";

    /// <summary>The members are moving to other volumes. Absent until this first happens.</summary>
    public const string MovingVolumes = "MovingVolumes";

    /// <summary>A member's PVC is marked for deletion, and only its pod still holds it.</summary>
    public const string VolumeDeleting = "VolumeDeleting";

    /// <summary>A standby receives the revisions of its source. Absent unless the cluster is or was a standby, or is frozen.</summary>
    public const string Following = "Following";

    /// <summary>The pods are stopped on request. Absent until this is first requested.</summary>
    public const string Hibernated = "Hibernated";

    /// <summary>Every pod was created from the current pod template.</summary>
    public const string UpToDate = "UpToDate";

    /// <summary>The members do not move to the image in the spec. Absent until the image changes.</summary>
    public const string UpgradeBlocked = "UpgradeBlocked";

    /// <summary>The loss of one node, or of one of several zones, would cost the quorum.</summary>
    public const string QuorumAtRisk = "QuorumAtRisk";

    /// <summary>A step keeps failing or has no effect. Absent until this first happens.</summary>
    public const string StepFailing = "StepFailing";

    /// <summary>The store approaches its quota. Absent until this first happens.</summary>
    public const string NearQuota = "NearQuota";

    /// <summary>A volume is nearly full, or smaller than the quota. Absent until this first happens.</summary>
    public const string VolumeAtRisk = "VolumeAtRisk";

    /// <summary>The client mode admits clients without credentials. Absent until this first happens.</summary>
    public const string OpenAccess = "OpenAccess";

    /// <summary>The peer port accepts the certificates of clients. Absent until this first happens.</summary>
    public const string PeerPortExposed = "PeerPortExposed";

    /// <summary>Data is damaged, and only a user may choose the repair. Absent until this first happens.</summary>
    public const string RepairBlocked = "RepairBlocked";

    /// <summary>A promoted standby and its source both accept writes. Absent until this first happens.</summary>
    public const string SecondWriter = "SecondWriter";

    /// <summary>The certificate of a standby for its source expires soon. Absent until this first happens.</summary>
    public const string CertificateExpiring = "CertificateExpiring";

    /// <summary>A field of the spec has no effect in the present state. Absent until this first happens.</summary>
    public const string FieldIgnored = "FieldIgnored";

    /// <summary>A new cluster was not restored, although backups exist under its name. Absent for other clusters.</summary>
    public const string EarlierBackups = "EarlierBackups";

    /// <summary>Another cluster writes backups under this one's name. Absent until this first happens.</summary>
    public const string BackupNameShared = "BackupNameShared";
}
