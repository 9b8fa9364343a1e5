// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Api;

/// <summary>The condition types that describe backups.</summary>
public static class BackupConditionTypes
{
    /// <summary>RaftBackupStore: a probe has written, read and deleted an object, and has found all encryption keys.</summary>
    public const string Reachable = "Reachable";

    /// <summary>RaftBackup: the store contains the whole backup.</summary>
    public const string Completed = "Completed";

    /// <summary>RaftBackup and RaftBackupSchedule: the last test restore produced the hashes that the members had reported.</summary>
    public const string Verified = "Verified";

    /// <summary>RaftBackup: each store in <c>spec.copyTo</c> has a copy.</summary>
    public const string Copied = "Copied";

    /// <summary>RaftBackupSchedule: the operator creates backups when they are due.</summary>
    public const string Scheduled = "Scheduled";

    /// <summary>RaftBackupSchedule: the last retention run succeeded in every store.</summary>
    public const string RetentionApplied = "RetentionApplied";

    /// <summary>RaftBackupSchedule and RaftCluster: the archive keeps up with the log.</summary>
    public const string Archiving = "Archiving";

    /// <summary>RaftCluster: the newest backup is at most two intervals old.</summary>
    public const string BackedUp = "BackedUp";
}
