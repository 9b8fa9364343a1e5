// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a cluster that lacks the data of earlier backups with its name, whether it waits or has formed.</summary>
internal static class EarlierBackupsReport
{
    /// <summary>How long a cluster counts as new.</summary>
    private static readonly TimeSpan NewClusterAge = TimeSpan.FromDays(7);

    public static Finding? Create(ClusterView view)
    {
        if (StartReport.Explain(view) is { Reason: StartObstacle.EarlierBackups } block)
            return block with { Status = true };

        var (cluster, names) = (view.Desired.Cluster, view.Desired.Names);
        var startedEmpty = view is { Bootstrapped: true, Status: { Bootstrap: null or { StartedEmpty: true }, Mirroring: null } };
        var isOld = view.Now.UtcDateTime - cluster.CreationTimestamp() > NewClusterAge;

        // Retained volumes may have been restored, or approved, under an earlier RaftCluster.
        var isRetained = RetainedVolumes.Find(view).Exists(volume => volume.CreatedAt?.UtcDateTime < cluster.CreationTimestamp());
        if (!startedEmpty || isOld || isRetained || EarlierBackupsRule.MayStartEmpty(cluster) || ListEarlier(view) is not [var first, ..])
            return null;

        var accept = StartActions.StartEmpty(view, "If the empty start was intended");
        var message = $"This cluster was not restored, but RaftBackupStore {first.Store} has backups of an earlier cluster with this name. "
            + $"To get its data, run `kubectl raft restore -n {names.Namespace} {names.Cluster} --cluster-id {first.Id}`. "
            + $"{accept.Description}, run: {accept.Command}";
        return new(true, "NotRestored", message) { Actions = [accept with { CanLoseWrites = false }] };
    }

    /// <summary>Returns the other cluster IDs under this name, starting with the last one that had keys.</summary>
    private static List<(string Store, string Id, bool HasKeys, DateTime? At)> ListEarlier(ClusterView view)
    {
        var (names, backups) = (view.Desired.Names, view.Observation.Backups);
        var listed =
            from store in backups.Stores
            from stored in store.Status.Clusters ?? []
            where (stored.Namespace, stored.Name) == (names.Namespace, names.Cluster)
            select (Store: store.Name(), Id: stored.ClusterId, HasKeys: stored.Keys > 0, At: (DateTime?)stored.LastBackupAt);
        var recorded =
            from backup in backups.Backups
            let location = BackupLocation.TryParse(backup.Status.Path)
            where backup.IsUsable() && location is not null
            select (Store: backup.Spec.StoreRef.Name, Id: location.Cluster.ClusterId, HasKeys: false, At: backup.Status.CompletedAt);
        var ownIds = (view.Status.FormerClusterIds ?? []).Append(view.Status.ClusterId).ToList();
        var earlier = listed.Concat(recorded)
            .Where(found => !ownIds.Contains(new ClusterLocation(names.Namespace, names.Cluster, found.Id).GetIdOfMembers()));
        return [.. earlier.Order().OrderByDescending(found => (found.HasKeys, found.At))];
    }
}
