// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>The termination message of the agent. The task has succeeded if <see cref="Failure"/> is null.</summary>
public sealed record AgentResult : AgentMessage
{
    public AgentFailure? Failure { get; init; }

    /// <summary>Set by <see cref="BackupTask"/> and <see cref="CopyTask"/>.</summary>
    public BackupResult? Backup { get; init; }

    public VerifyResult? Verification { get; init; }

    public RetentionResult? Retention { get; init; }

    /// <summary>Set by <see cref="RestoreTask"/>, unless an earlier attempt had already initialized the member.</summary>
    public RestoreResult? Restore { get; init; }

    public RestorePreview? Preview { get; init; }

    public SavedState? Saved { get; init; }

    /// <summary>True if an optional restore has found no backup.</summary>
    public bool? StartedEmpty { get; init; }

    /// <summary>Set by <see cref="SuccessorTask"/>. True if a standby of the cluster has been promoted.</summary>
    public bool? IsReplaced { get; init; }

    public StoreContents? Contents { get; init; }

    /// <summary>Set by <see cref="RollbackTask"/>, also if it has failed.</summary>
    public RollbackReport? Rollback { get; init; }
}

public sealed record BackupResult
{
    /// <summary>Location of the objects. <see cref="BackupLocation.TryParse"/> accepts it.</summary>
    public required string Uri { get; init; }

    /// <summary>The backup contains every write that was acknowledged before this time.</summary>
    public DateTimeOffset StartedAt { get; init; }

    public DateTimeOffset CompletedAt { get; init; }

    public long Term { get; init; }

    public long LogIndex { get; init; }

    public long Revision { get; init; }

    public long Keys { get; init; }

    /// <summary>Size of the snapshot before compression.</summary>
    public long Bytes { get; init; }

    public long StoredBytes { get; init; }

    /// <summary>Checksum of the snapshot before compression.</summary>
    public required string Sha256 { get; init; }

    public required string Member { get; init; }

    public required string SoftwareVersion { get; init; }

    /// <summary>The folder of another history that has been written under this name since the previous backup.</summary>
    public string? Rival { get; init; }
}

/// <param name="Seconds">Duration of the restore, which is an estimate of the recovery time.</param>
/// <param name="LogIndex">Index of the last verified entry.</param>
/// <param name="ReplayCompared">Whether the result of the log replay was compared with the state of a running member.</param>
public sealed record VerifyResult(DateTimeOffset At, double Seconds, long LogIndex, bool ReplayCompared = false)
{
    /// <summary>
    /// Describes damage in the archived log of an otherwise intact backup. Verifications of later backups do not report the same damage
    /// again.
    /// </summary>
    public string? LogDamage { get; init; }
}

/// <summary>The outcome of a <see cref="RetentionTask"/>. Each list is limited to <see cref="IdsMax"/> IDs.</summary>
/// <param name="AbsentBackupIds">The task's known backups that no longer exist, even if an earlier run deleted them.</param>
/// <param name="PendingBackupIds">
/// Expired backups that an object lock protects, followed by those that expire after the next backup.
/// </param>
/// <param name="RecoverableFrom">Start of the most recent continuously recoverable period, or null if the store has no backups.</param>
public sealed record RetentionResult(
    int DeletedBackups,
    int DeletedSegments,
    IReadOnlyList<string> AbsentBackupIds,
    IReadOnlyList<string> PendingBackupIds,
    DateTimeOffset? RecoverableFrom = null)
{
    public const int IdsMax = 25;
}

/// <param name="Uri">The backup or the snapshot file from which the restore started.</param>
/// <param name="LogIndex">Index of the last restored entry in the original cluster.</param>
/// <param name="Revision">Revision of the new cluster.</param>
/// <param name="Warning">Set if an older backup and the archive have replaced a damaged backup.</param>
public sealed record RestoreResult(string Uri, long LogIndex, long Revision, string? Warning = null)
{
    /// <summary>Revision of the restored state in the original cluster.</summary>
    public long OriginalRevision { get; init; }

    /// <summary>The time up to which the state has the original's writes. Null if the data has no times.</summary>
    public DateTimeOffset? StateAt { get; init; }

    /// <summary>Set if the bump ends below revisions that clients may have seen.</summary>
    public string? BumpWarning { get; init; }
}
