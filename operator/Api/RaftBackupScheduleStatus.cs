// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[Description(
    "Observed state of the schedule, with the conditions Scheduled, Verified, RetentionApplied and Archiving. The operator writes it.")]
public sealed record RaftBackupScheduleStatus : JobOwnerStatus
{
    [Description("ID of the Raft cluster that this status describes. It remains after the RaftCluster is deleted.")]
    public string? ClusterId { get; set; }

    [Description("Time at which the newest scheduled backup was due.")]
    public DateTime? LastScheduledAt { get; set; }

    [Description("Next time at which a backup is due.")]
    public DateTime? NextAt { get; set; }

    [Description("Longest interval between consecutive scheduled backups, in seconds.")]
    public long? IntervalSeconds { get; set; }

    [Description("Newest completed RaftBackup that is not known to be damaged.")]
    public string? LastCompleted { get; set; }

    [Description("Completion time of the backup named in lastCompleted.")]
    public DateTime? LastCompletedAt { get; set; }

    [Description("RaftBackup that was most recently restored with matching hashes.")]
    public string? LastVerified { get; set; }

    [Description("Verification time of the backup named in lastVerified.")]
    public DateTime? LastVerifiedAt { get; set; }

    [Description("Range for point-in-time recovery.")]
    public RecoverableRangeStatus? Recoverable { get; set; }

    [Description("Last report of the archiver.")]
    public LogArchiveStatus? Archive { get; set; }

    [Description("IDs of the backups that retention deletes next, including those under an object lock.")]
    public IList<string>? PendingDeletions { get; set; }

    [Description("RaftBackups whose objects no longer exist, and which the operator is about to delete.")]
    public IList<string>? Expired { get; set; }

    [Description("Last successful retention run in each store.")]
    public IList<RetentionRunStatus>? Retention { get; set; }
}

public sealed record RecoverableRangeStatus
{
    [Description("Start of the most recent continuous recovery window.")]
    public DateTime? From { get; set; }

    [Description("Latest time to which the cluster can be restored.")]
    public DateTime? To { get; set; }
}

public sealed record LogArchiveStatus
{
    [Description("Starting, Archiving, AwaitingBackup or Gap, or the reason why the archiver fails.")]
    public string State { get; set; } = string.Empty;

    [Description("Explanation of a failure.")]
    public string? Message { get; set; }

    [Description("Time at which the archiver entered its state.")]
    public DateTime? Since { get; set; }

    [Description("Index of the last archived log entry.")]
    public long Index { get; set; }

    [Description("Time since the archive last contained all committed entries. It also grows while the archiver is down.")]
    public long LagSeconds { get; set; }

    [Description("Log index of the newest full backup that the archiver has found.")]
    public long BackupIndex { get; set; }

    [Description("Stored size of the archived log after backupIndex, in bytes.")]
    public long BytesSinceBackup { get; set; }

    [Description("ID of another history that has been written under the cluster's name since the newest backup.")]
    public string? Rival { get; set; }

    [Description("Time at which the operator requested the report.")]
    public DateTime ObservedAt { get; set; }
}

public sealed record RetentionRunStatus
{
    [Description("Name of the RaftBackupStore.")]
    public string Store { get; set; } = string.Empty;

    [Description("Time at which the run ended.")]
    public DateTime At { get; set; }

    [Description("Identifies the policy and the backups to which the run applied.")]
    public string? Trigger { get; set; }
}

/// <summary>Summarizes the backups of a cluster in the status of its RaftCluster.</summary>
public sealed record ClusterBackupStatus
{
    [Description("Time at which the newest backup that is not known to be damaged was completed.")]
    public DateTime? LastCompletedAt { get; set; }

    [Description("Time of the last successful test restore.")]
    public DateTime? LastVerifiedAt { get; set; }

    [Description("Range for point-in-time recovery.")]
    public RecoverableRangeStatus? Recoverable { get; set; }

    [Description("Ranges for point-in-time recovery from before the recoveries of the cluster, as of the last probe of each store.")]
    public IList<RecoverableRangeStatus>? Former { get; set; }
}
