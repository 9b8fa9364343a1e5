// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Client.Settings;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Lineage;

/// <summary>
/// The part of the <see cref="StartRule"/> that keeps a cluster from forming empty while its backups say that it had data. After a
/// namespace has been deleted, only the stores know that. Each one answers in its status, with its next probe.
/// </summary>
internal static class EarlierBackupsRule
{
    /// <summary>A store and its Secrets can be applied after the cluster, so a problem counts as lasting only after this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Whether a cluster has yet to form, and would do so without data unless it has retained volumes.</summary>
    public static bool Concerns(RaftCluster cluster) =>
        cluster is { Spec.Bootstrap: null, Status: null or { ClusterId: null } } && !MayStartEmpty(cluster);

    public static bool MayStartEmpty(RaftCluster cluster) =>
        cluster.Spec.Recovery.StartEmpty == true || cluster.GetAnnotation(Labels.ApproveEmptyStart) == cluster.Uid();

    public static StartObstacle? FindObstacle(ClusterView view)
    {
        if (!Concerns(view.Desired.Cluster) || view.IsParked || !view.Slots.All(slot => slot.IsUninitialized(view.Desired.Uid)))
            return null;
        var stores = view.Observation.Backups.Schedules.SelectMany(StoreReferences.Of).Distinct();
        return stores.Select(store => FindObstacle(view, store)).OfType<StartObstacle>().MinBy(obstacle => obstacle.Kind);
    }

    private static StartObstacle? FindObstacle(ClusterView view, string name)
    {
        var store = view.Observation.Backups.Stores.FirstOrDefault(one => one.Name() == name);
        var isCurrent = store is not null && store.Status.ObservedGeneration == store.Generation();
        var reachable = isCurrent ? store!.Status.Conditions?.FirstOrDefault(one => one.Type == BackupConditionTypes.Reachable) : null;
        var failure = reachable?.Status == "False" ? reachable.Message : null;
        if ((StoreValidator.FindProblem(name, store)?.Message ?? failure) is { } problem)
            return DescribeProblem(view, name, problem);

        var answer = reachable?.Status == "True" ? store!.Status.NewClusters?.FirstOrDefault(one => one.Uid == view.Desired.Uid) : null;
        return answer?.HasBackups switch
        {
            null => new(Obstacle.StoreUnchecked, $"checking that RaftBackupStore {name} has no earlier backups of this cluster", []),
            true => DescribeBackups(view, store!),
            false => null,
        };
    }

    private static StartObstacle DescribeBackups(ClusterView view, RaftBackupStore store)
    {
        var restore = StartActions.Restore(view.Desired.Names, store.Name());
        var empty = StartActions.StartEmpty(view, "To start empty instead");
        var message = $"RaftBackupStore {store.Name()} has backups of an earlier cluster with this name, so no empty cluster forms. "
            + $"{DescribeLatest(view, store)}{restore.Description}, run: {restore.Command}. {empty.Description}, run: {empty.Command}";
        return new(Obstacle.EarlierBackups, message, [restore, empty]);
    }

    /// <summary>Returns a sentence, or an empty text if the store's status has no space for the cluster.</summary>
    private static string DescribeLatest(ClusterView view, RaftBackupStore store)
    {
        var names = view.Desired.Names;
        var own = (store.Status.Clusters ?? []).Where(stored => (stored.Namespace, stored.Name) == (names.Namespace, names.Cluster));
        if (own.MaxBy(stored => (stored.Latest == true, stored.LastBackupAt)) is not { } latest)
            return "";

        var end = new[] { latest.LastBackupAt, latest.Recoverable?.To }.Max();
        var age = (view.Now.UtcDateTime - end) switch
        {
            { TotalDays: >= 2 } days => $"{days.Days} days",
            { TotalHours: >= 2 } hours => $"{(int)hours.TotalHours} hours",
            var minutes => $"{Math.Max(0, (int)minutes.GetValueOrDefault().TotalMinutes)} min",
        };
        var size = latest.StoredBytes is { } bytes ? $", and take {ByteSize.Format(bytes)}" : "";
        return $"They end at {end:u} ({age} ago){size}. ";
    }

    private static StartObstacle DescribeProblem(ClusterView view, string store, string problem)
    {
        var empty = StartActions.StartEmpty(view, "To start empty without this check");
        var message = $"RaftBackupStore {store} cannot be read: {problem.TrimEnd('.')}. It may have backups of an earlier cluster with "
            + $"this name, so no empty cluster forms until it works. {empty.Description}, run: {empty.Command}";
        var isLasting = view.Now.UtcDateTime - view.Desired.Cluster.CreationTimestamp() >= Patience;
        return new(isLasting ? Obstacle.StoreUnreadable : Obstacle.StoreUnchecked, message, [empty]);
    }
}
