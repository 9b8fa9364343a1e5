// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[Description("Observed state of the backup, with the conditions Completed, Verified and Copied. The operator writes it.")]
public sealed record RaftBackupStatus : JobOwnerStatus
{
    [Description("Pending, Running, Completed or Failed.")]
    public string? Phase { get; set; }

    [Description("Number of attempts started so far, at most 3.")]
    public int? Attempts { get; set; }

    [Description("RaftBackupStore that holds the backup. It is recorded before the first attempt.")]
    public string? Store { get; set; }

    [Description("Location within the store: NAMESPACE/CLUSTER/CLUSTER-ID/full/BACKUP-ID. It is recorded before each attempt.")]
    public string? Path { get; set; }

    [Description("The backup contains every write that was acknowledged before this time.")]
    public DateTime? StartedAt { get; set; }

    [Description("Time at which the manifest was stored.")]
    public DateTime? CompletedAt { get; set; }

    [Description("Time at which the last of the three attempts failed.")]
    public DateTime? FailedAt { get; set; }

    [Description("Location of the stored objects.")]
    public string? Uri { get; set; }

    [Description("ID of another history that has been written under the cluster's name since the previous backup.")]
    public string? Rival { get; set; }

    [Description("State of the cluster that the backup represents.")]
    public BackupPositionStatus? Position { get; set; }

    [Description("Size and checksum of the backup.")]
    public BackupContentStatus? Content { get; set; }

    [Description("Member that streamed the data.")]
    public BackupSourceStatus? Source { get; set; }

    [Description("Last test restore of the backup.")]
    public BackupVerificationStatus? Verification { get; set; }

    [Description("RaftBackupStores that have a copy.")]
    public IList<string>? CopiedTo { get; set; }

    [Description("Time at which the operator began to delete the stored objects.")]
    public DateTime? DeletionStartedAt { get; set; }

    [Description("RaftBackupStores from which the objects have been removed while this resource is being deleted.")]
    public IList<string>? DeletedFrom { get; set; }
}

public static class BackupPhases
{
    /// <summary>The backup waits for its cluster or store, or for its next attempt.</summary>
    public const string Pending = "Pending";

    public const string Running = "Running";
    public const string Completed = "Completed";
    public const string Failed = "Failed";
}

public sealed record BackupPositionStatus
{
    [Description("ID of the Raft cluster, in hexadecimal.")]
    public string ClusterId { get; set; } = string.Empty;

    [Description("Term of the last applied log entry.")]
    public long Term { get; set; }

    [Description("Index of the last applied log entry.")]
    public long LogIndex { get; set; }

    [Description("Revision of the key-value store.")]
    public long Revision { get; set; }
}

public sealed record BackupContentStatus
{
    [Description("Number of keys.")]
    public long Keys { get; set; }

    [Description("Size before compression, in bytes.")]
    public long Bytes { get; set; }

    [Description("Size in the store, in bytes.")]
    public long StoredBytes { get; set; }

    [Description("Checksum of the snapshot before compression.")]
    public string? Sha256 { get; set; }
}

public sealed record BackupSourceStatus
{
    [Description("Name of the member.")]
    public string? Member { get; set; }

    [Description("Server version of the member.")]
    public string? SoftwareVersion { get; set; }
}

public sealed record BackupVerificationStatus
{
    public const string Verified = "Verified";
    public const string Damaged = "Damaged";
    public const string Inconclusive = "Inconclusive";

    [Description("Verified, Damaged or Inconclusive. An inconclusive attempt is retried and does not replace an earlier result.")]
    public string Result { get; set; } = string.Empty;

    [Description("Time of the result.")]
    public DateTime At { get; set; }

    [Description("Duration of the restore, which is an estimate of the recovery time.")]
    public long? Seconds { get; set; }

    [Description("Explanation of a result other than Verified.")]
    public string? Message { get; set; }

    [Description("Whether the archived log was replayed and the result compared with a running member.")]
    public bool? LogCompared { get; set; }

    [Description("Damage in the archived log. It limits point-in-time recovery, but the backup itself can be restored.")]
    public string? LogDamage { get; set; }

    [Description("Value of the annotation raft.io/verify when the restore started.")]
    public string? Request { get; set; }
}
