// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Restoring;

/// <summary>The failures of a restore that could return one of several states. They show how the user selects each one.</summary>
internal sealed class RestoreChoices(RestoreTask task)
{
    /// <summary>The number of histories that fit into the result of a task.</summary>
    public const int ListedMax = 12;

    /// <param name="doubt">Why the restore does not choose by itself.</param>
    public AgentException SeveralClusters(IEnumerable<StoredHistory> histories, string doubt)
    {
        var recent = histories.OrderByDescending(static history => history.ActiveAt).Take(ListedMax);
        var listed = recent.OrderByDescending(static history => history.Newest?.Hashes[0].Keys).Select(Describe);
        var setting = task.Command is null ? "clusterId" : "--cluster";
        return new(
            AgentFailureReason.InvalidTask,
            $"The store has backups of several clusters, and {doubt}. Select one with {setting}: {string.Join(", ", listed)}.");
    }

    public AgentException AmbiguousTime(ClusterLocation cluster, TimeCandidates candidates) => new(
        AgentFailureReason.TargetAmbiguous,
        "The clocks disagree, so several states fit the time. Select one, from the earliest to the latest: "
        + $"{string.Join(", or ", candidates.Indexes.Select(index => SelectIndex(cluster, index)))}.");

    /// <param name="reachable">The last log index that an older backup and the archive provide.</param>
    public AgentException OnlyOlderState(AgentFailure damage, StoredBackup older, ulong reachable, Exception? cause = null) => new(
        damage.Reason,
        $"{damage.Message.TrimEnd('.')}. An older backup cannot replace it. To accept the loss of the writes after log index {reachable}, "
        + $"which follows the backup of {older.Manifest.StartedAt:u}, use {SelectIndex(older.Location.Cluster, reachable)}.",
        cause);

    public AgentException SeveralHistories(IEnumerable<StoredBackup> lastBackups) => new(
        AgentFailureReason.TargetAmbiguous,
        "The backups belong to several histories, because the cluster was created again or rewound. Select the last backup of one: "
        + $"{string.Join(", or ", lastBackups.Select(Describe))}.");

    private static string Describe(StoredHistory history) => history.Newest is { } newest
        ? $"{history.Folder} ({newest.Hashes[0].Keys} keys, from {history.BeganAt:u} to {history.ActiveAt:u})"
        : $"{history.Folder} ({(history.Catalog.Unreadable is [var backup, ..] ? backup.Failure.Reason : null)})";

    private string Describe(StoredBackup backup)
    {
        var (location, manifest) = (backup.Location, backup.Manifest);
        var selection = task.Command is { } command
            ? $"`{command} --cluster {location.Cluster} --backup {location.BackupId}`"
            : SelectIndex(location.Cluster, manifest.LogIndex);
        return $"{selection} ({manifest.StartedAt:u}, revision {manifest.Revision})";
    }

    private string SelectIndex(ClusterLocation cluster, ulong index) => task.Command is { } command
        ? $"`{command} --cluster {cluster} --log-index {index}`"
        : $"`kubectl raft restore {cluster.Name} --cluster-id {cluster.ClusterId} --log-index {index}`";
}
