// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Finds the stores from which clusters are being restored.</summary>
internal static class ActiveRestores
{
    /// <summary>
    /// The maximum time for which a restore counts as active. A restore can hang without failing, for example if the pod of its member
    /// cannot be scheduled.
    /// </summary>
    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(1);

    public static IEnumerable<string> FindStores(IEnumerable<RaftCluster> clusters, Func<string?, RaftBackup?> findBackup, DateTime now)
    {
        foreach (var cluster in clusters)
        {
            if (IsRestoring(cluster, now) && RestoreSource.Find(cluster, findBackup(cluster.Spec.Bootstrap?.Backup?.Name)) is { } source)
                yield return source.Store;
            if (FindStoreOfTarget(cluster.Status?.RestoreInPlace, findBackup, now) is { } store)
                yield return store;
        }
    }

    /// <summary>The target of a restore in place must last from its verification until the members have been replaced.</summary>
    private static string? FindStoreOfTarget(InPlaceStatus? restore, Func<string?, RaftBackup?> findBackup, DateTime now) =>
        restore.IsOpen() && now - restore!.Since < DurationMax && InPlaceRequest.TryParse(restore.Request, out _) is { } request
            ? RestoreSource.Of(request.Backup, findBackup(request.Backup.Name))?.Store
            : null;

    private static bool IsRestoring(RaftCluster cluster, DateTime now) =>
        cluster is { Spec.Paused: false, Metadata.DeletionTimestamp: null, Status.Conditions: { } conditions }
        && RestoreSource.IsRequired(cluster)
        && conditions.Any(each => each is { Type: ConditionTypes.Restoring, Status: "True" }
            && now - each.LastTransitionTime < DurationMax);
}
