// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[Description("Times and policies for the backups.")]
public sealed class RaftBackupScheduleSpec
{
    public const string Allow = "Allow";
    public const string Forbid = "Forbid";
    public const string Replace = "Replace";

    [Description("RaftCluster to back up. It cannot be changed later.")]
    [Required]
    [ValidationRule("self.name == oldSelf.name", message: "clusterRef cannot be changed")]
    public LocalReference ClusterRef { get; set; } = new();

    [Description("RaftBackupStore for the backups and the archived log.")]
    [Required]
    public LocalReference StoreRef { get; set; } = new();

    [Description("Additional RaftBackupStores that receive a copy of each full backup.")]
    [Items(maxItems: 8)]
    public IList<LocalReference>? CopyTo { get; set; }

    [Description("Cron expression with five fields, or a macro such as @daily.")]
    [Required]
    [Length(minLength: 1, maxLength: 256)]
    public string Schedule { get; set; } = string.Empty;

    [Description("IANA time zone of the cron expression.")]
    [Pattern("^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$")]
    [DefaultValue("Etc/UTC")]
    public string TimeZone { get; set; } = "Etc/UTC";

    [Description("Stops new backups, verifications and retention. Running Jobs and log archiving continue.")]
    [DefaultValue(false)]
    public bool Suspend { get; set; }

    [Description("Whether to take a backup at once if the cluster has none from this schedule, for example after a restore.")]
    [DefaultValue(true)]
    public bool Immediate { get; set; } = true;

    [Description("Deadline for starting a missed backup, in seconds. Only the latest missed backup is taken.")]
    [RangeMinimum(10)]
    [DefaultValue(3600)]
    public int StartingDeadlineSeconds { get; set; } = 3600;

    [Description("Whether a due backup waits for an unfinished one (Forbid), runs concurrently (Allow) or cancels it (Replace).")]
    [EnumValues(Allow, Forbid, Replace)]
    [DefaultValue(Forbid)]
    public string ConcurrencyPolicy { get; set; } = Forbid;

    [Description("Time limit for each Job of this schedule and its backups.")]
    [RangeMinimum(1)]
    [DefaultValue(3600)]
    public int DeadlineSeconds { get; set; } = 3600;

    [Description("A backup is kept if any of these rules selects it. The newest verified backup is always kept.")]
    public BackupRetentionSpec Retention { get; set; } = new();

    [Description("Periodic test restores.")]
    public ScheduledVerificationSpec Verification { get; set; } = new();

    [Description("Continuous log archiving for point-in-time recovery.")]
    public ArchivingSpec Archiving { get; set; } = new();
}

public sealed class BackupRetentionSpec
{
    [Description("Number of most recent backups to keep.")]
    [RangeMinimum(0)]
    [DefaultValue(8)]
    public int Last { get; set; } = 8;

    [Description("Number of daily backups to keep (the newest of each UTC day).")]
    [RangeMinimum(0)]
    [DefaultValue(7)]
    public int Daily { get; set; } = 7;

    [Description("Number of weekly backups to keep (the newest of each week).")]
    [RangeMinimum(0)]
    [DefaultValue(4)]
    public int Weekly { get; set; } = 4;

    [Description("Number of monthly backups to keep (the newest of each month).")]
    [RangeMinimum(0)]
    [DefaultValue(6)]
    public int Monthly { get; set; } = 6;

    [Description("Number of days within which each point in time remains recoverable. It applies only if the store has an archived log.")]
    [RangeMinimum(0)]
    [RangeMaximum(36500)]
    [DefaultValue(7)]
    public int RecoveryWindowDays { get; set; } = 7;
}

public sealed class ScheduledVerificationSpec : VerificationPodSpec
{
    [Description("Whether to verify backups.")]
    [DefaultValue(true)]
    public bool Enabled { get; set; } = true;

    [Description("Time between two test restores, as a whole number of s, m or h.")]
    [Pattern("^[1-9][0-9]{0,4}[smh]$")]
    [DefaultValue("168h")]
    public string Interval { get; set; } = "168h";
}

public sealed class ArchivingSpec
{
    [Description("Whether to archive the log between full backups.")]
    [DefaultValue(false)]
    public bool Enabled { get; set; }

    [Description("Maximum time for which entries are collected before they are uploaded. This is the recovery point objective.")]
    [RangeMinimum(1)]
    [RangeMaximum(240)]
    [DefaultValue(10)]
    public int MaxDelaySeconds { get; set; } = 10;

    [Description("Size of the archived log after which an additional full backup is taken, to limit the recovery time.")]
    [RangeMinimum(1)]
    [DefaultValue(4096)]
    public int FullBackupAfterMiB { get; set; } = 4096;
}
