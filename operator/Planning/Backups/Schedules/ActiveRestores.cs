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

    public static IEnumerable<string> FindStores(IEnumerable<RaftCluster> clusters, Func<string?, RaftBackup?> findBackup, DateTime now) =>
        clusters.Where(cluster => IsRestoring(cluster, now))
            .Select(cluster => RestoreSource.Find(cluster, findBackup(cluster.Spec.Bootstrap?.Backup?.Name))?.Store).OfType<string>();

    private static bool IsRestoring(RaftCluster cluster, DateTime now) =>
        cluster is { Spec.Paused: false, Metadata.DeletionTimestamp: null, Status.Conditions: { } conditions }
        && RestoreSource.IsRequired(cluster)
        && conditions.Any(each => each is { Type: ConditionTypes.Restoring, Status: "True" }
            && now - each.LastTransitionTime < DurationMax);
}
