// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Observation;

/// <summary>The backups and schedules that refer to a cluster by name. Some can belong to an earlier cluster with this name.</summary>
internal sealed record ClusterBackups(IReadOnlyList<RaftBackup> Backups, IReadOnlyList<RaftBackupSchedule> Schedules)
{
    public static readonly ClusterBackups None = new([], []);

    /// <summary>All stores in the cluster's namespace.</summary>
    public IReadOnlyList<RaftBackupStore> Stores { get; init; } = [];
}

internal static class BackupPredicates
{
    public static DateTime? FinishedAt(this RaftBackup backup) => backup.Status.CompletedAt ?? backup.Status.FailedAt;

    public static bool IsDamaged(this RaftBackup backup) => backup.Status.Verification?.Result == BackupVerificationStatus.Damaged;

    /// <summary>Whether the last verification found damage in the backup or in the archived log.</summary>
    public static bool HasFoundDamage(this RaftBackup backup) => backup.IsDamaged() || backup.Status.Verification?.LogDamage is not null;

    public static bool IsUsable(this RaftBackup backup) => backup.Status.CompletedAt is not null && !backup.IsDamaged();

    /// <summary>Returns the time of the last conclusive verification if it succeeded; otherwise, null.</summary>
    public static DateTime? VerifiedAt(this RaftBackup backup) =>
        backup.Status.Verification is { Result: BackupVerificationStatus.Verified } verification ? verification.At : null;
}
