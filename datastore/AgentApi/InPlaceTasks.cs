// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>Restores the target of a restore in place into a scratch directory, and compares it with the running cluster.</summary>
/// <param name="Cluster">The name and the ID of the running cluster.</param>
public sealed record RestorePreviewTask(
    StoreSettings Store, RestoreOrigin Origin, ClusterLocation Cluster, MemberAccess Members, string ScratchDirectory) : AgentTask;

/// <param name="Uri">The backup from which the restore starts.</param>
/// <param name="LogIndex">The last entry of the target.</param>
/// <param name="StateAt">The time up to which the target has the writes. Null if the data has no times.</param>
public sealed record RestorePreview(string Uri, long LogIndex, long Revision, DateTimeOffset? StateAt)
{
    /// <summary>The number of later writes. Null if the running cluster cannot be read, or does not descend from the target.</summary>
    public long? Writes { get; init; }

    /// <summary>The number of keys that have been created, changed or deleted since. Null if the running cluster cannot be read.</summary>
    public long? Keys { get; init; }

    /// <summary>Why the current state cannot be saved, or null.</summary>
    public string? SaveProblem { get; init; }
}

/// <summary>
/// Waits until the cluster is paused, and then puts its last state into the store. It reports <see cref="AgentStatus.AwaitsPause"/> once
/// it has done everything that needs no pause.
/// </summary>
/// <param name="Pause">The number of the pause.</param>
/// <param name="Target">The backup that will be restored. The task fails before the pause if it is gone.</param>
public sealed record SaveTask(StoreSettings Store, ClusterLocation Cluster, MemberAccess Members, uint Pause, BackupLocation Target)
    : AgentTask;

/// <summary>The last state of a cluster before a restore in place.</summary>
/// <param name="Backup">A backup from which the archive reaches <paramref name="LogIndex"/>, or which has that index itself.</param>
/// <param name="Access">The name of the object with the users, roles and quotas.</param>
public sealed record SavedState(BackupLocation Backup, long LogIndex, string Access);
