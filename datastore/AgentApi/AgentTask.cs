// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>A task that one agent process performs.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(ProbeTask), "probe")]
[JsonDerivedType(typeof(BackupTask), "backup")]
[JsonDerivedType(typeof(CopyTask), "copy")]
[JsonDerivedType(typeof(VerifyTask), "verify")]
[JsonDerivedType(typeof(RetentionTask), "retention")]
[JsonDerivedType(typeof(DeleteTask), "delete")]
[JsonDerivedType(typeof(RestoreTask), "restore")]
[JsonDerivedType(typeof(RestorePreviewTask), "restore-preview")]
[JsonDerivedType(typeof(SaveTask), "save")]
[JsonDerivedType(typeof(ArchiveTask), "archive")]
[JsonDerivedType(typeof(MirrorTask), "mirror")]
[JsonDerivedType(typeof(RollbackTask), "rollback")]
[JsonDerivedType(typeof(ImportTask), "import")]
[JsonDerivedType(typeof(FollowTask), "follow")]
[JsonDerivedType(typeof(SuccessorTask), "successor")]
[JsonDerivedType(typeof(OldSourceTask), "old-source")]
public abstract record AgentTask : AgentMessage
{
    /// <summary>The file that receives the <see cref="AgentResult"/>.</summary>
    public string ResultPath { get; init; } = "/dev/termination-log";

    /// <summary>
    /// The URL on which the agent serves its status, such as <c>http://*:8080</c>. If null, the agent does not open a port.
    /// </summary>
    public string? StatusUrl { get; init; }
}

/// <summary>
/// Writes, reads and deletes a test object, and checks that the encryption keys of all backups of <paramref name="Namespace"/> are
/// available. Reports its result within one minute.
/// </summary>
public sealed record ProbeTask(StoreSettings Store, string Namespace) : AgentTask
{
    /// <summary>The names of the clusters that are about to form, by their UIDs. If set, only the namespace is listed.</summary>
    public IReadOnlyDictionary<string, string>? NewClusters { get; init; }
}

/// <summary>Takes a full backup. If the backup already exists, returns it without contacting the cluster.</summary>
/// <param name="Members">Client ports of the members. The agent reads from the first one that responds.</param>
/// <param name="Schedule">The schedule whose retention policy applies to the backup. If null, retention never deletes it.</param>
public sealed record BackupTask(StoreSettings Store, BackupLocation Backup, MemberAccess Members, string? Schedule = null) : AgentTask
{
    /// <summary>Whether the task names only the cluster ID, so that the agent finds the folder of the cluster's history.</summary>
    public bool? FindsFolder { get; init; }
}

/// <summary>Copies a full backup to the same location in another store, encrypted with the key of that store.</summary>
public sealed record CopyTask(StoreSettings Store, BackupLocation Backup, StoreSettings Destination) : AgentTask;

/// <summary>
/// Restores a backup and the log archived after it into a scratch directory, and compares the hashes with those that the members
/// reported. <see cref="AgentFailure.IsDamage"/> distinguishes damage from an inconclusive attempt.
/// </summary>
/// <param name="Members">
/// Client ports of a cluster that is being archived. Replaying the log must reproduce the members' current state.
/// </param>
public sealed record VerifyTask(StoreSettings Store, BackupLocation Backup, string ScratchDirectory, MemberAccess? Members = null)
    : AgentTask;

/// <summary>Deletes the expired backups of a schedule, unneeded log segments, and the remains of interrupted uploads.</summary>
public sealed record RetentionTask(StoreSettings Store, ClusterLocation Cluster, string Schedule, RetentionSettings Policy) : AgentTask
{
    /// <summary>IDs of completed backups for which the caller has resources; see <see cref="RetentionResult.AbsentBackupIds"/>.</summary>
    public IReadOnlyList<string> KnownBackupIds { get; init; } = [];

    /// <summary>Backups to keep regardless of the policy, for example because another task is reading them.</summary>
    public IReadOnlyList<string> ProtectedBackupIds { get; init; } = [];
}

/// <summary>Deletes all objects of a backup, even an incomplete one. Succeeds if none exist.</summary>
public sealed record DeleteTask(StoreSettings Store, BackupLocation Backup) : AgentTask;

/// <summary>Initializes the first member of a new cluster. Succeeds without a change if the member already has this identity.</summary>
/// <param name="Member">The peer port of the uninitialized member.</param>
/// <param name="ClusterId">ID of the new cluster.</param>
/// <param name="MemberId">ID of its first member.</param>
/// <param name="BumpRevision">Added to the revision, or null for a jump. Unless it is 0, earlier revisions count as compacted.</param>
public sealed record RestoreTask(
    StoreSettings Store, RestoreOrigin Origin, MemberAccess Member, ulong ClusterId, ulong MemberId, long? BumpRevision) : AgentTask
{
    /// <summary>The operator's user, which gets the root role if the restored data enables authentication.</summary>
    public string? RootUser { get; init; }

    /// <summary>True in the recovery of a standby or a frozen source, which then remains one.</summary>
    public bool? KeepsStandby { get; init; }

    /// <summary>The <see cref="SavedState.Access"/> that replaces the restored users, roles and quotas.</summary>
    public string? Access { get; init; }

    /// <summary>If set, the restore creates this snapshot file instead, and ignores the member and the IDs.</summary>
    public string? SnapshotFile { get; init; }

    /// <summary>The user's command without its choice of a cluster and a state, for errors that offer other choices.</summary>
    public string? Command { get; init; }
}

/// <summary>Archives the log until the process is stopped. Retries after all failures and reports them in its status.</summary>
/// <param name="Members">Client ports of the members, or of a Service that selects them.</param>
/// <param name="DelayMax">Maximum time for which the agent collects entries before it uploads them.</param>
/// <param name="Schedule">The schedule whose retention policy applies to the log. If null, the policy of any schedule applies.</param>
public sealed record ArchiveTask(
    StoreSettings Store, ClusterLocation Cluster, MemberAccess Members, TimeSpan DelayMax, string? Schedule = null) : AgentTask
{
    /// <inheritdoc cref="BackupTask.FindsFolder"/>
    public bool? FindsFolder { get; init; }
}
