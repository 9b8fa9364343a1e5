// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Lineage;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Parks a cluster by scaling its StatefulSet to zero. Waking needs no rule: <see cref="StatefulSetRule"/> gives each recorded member its
/// pod again, and <see cref="BootstrapRule"/> never forms a cluster twice.
/// </summary>
internal static class HibernationRule
{
    public static Step? Park(ClusterView view) =>
        view is { Desired.Cluster.Spec.Hibernated: true, IsParked: false, Observation.StatefulSet: { } set } && FindObstacle(view) is null
            ? new Step.Hibernate("stopping all pods, because spec.hibernated is true", set.Metadata.Name, set.Metadata.Uid)
            : null;

    /// <summary>Keeps all later rules from a parked cluster. The retention policy still applies, for its deletion.</summary>
    public static Step? Rest(ClusterView view) => !view.IsParked ? null
        : view.Deferred.FirstDue(VolumeRetentionRule.UpdateOwner(view)) ?? (view.Observation.Pods is [var pod, ..]
            ? new Step.Wait($"pod {pod.Name} is stopping", RequeueIntervals.Short)
            : new Step.Nothing("the cluster is parked"));

    /// <summary>The source of a standby may never respond, so parking interrupts the import. It starts again after waking.</summary>
    public static bool InterruptsImport(ClusterView view) => view.Desired.Cluster.Spec.Hibernated == true
        && RestoreSource.IsImport(view.Desired.Cluster) && view.Slots.All(slot => slot.Identity is null);

    /// <summary>Returns what must happen before the pods may stop, or null.</summary>
    public static string? FindObstacle(ClusterView view) =>
        view.Slots.FirstOrDefault(view.HasDoomedVolume) is { } slot ? $"{slot.Name} has left its PVC, which is marked for deletion"
        : view.Status.Mirroring == true ? "the migration from etcd has had its cutover"
        : InterruptsImport(view) && view.Observation.Bootstrap.Job?.OwnerUid == view.Desired.Uid ? "the import has stopped"
        : Dependencies.IsRecovering(view) || view.IsRestoringInPlace || AwaitsRestore(view) ? "the restore or the recovery has finished"
        : view.OwnFollowAgent is not null || view.NeedsFollowAgent
            ? view.IsPromotionOpen ? "the promotion has ended" : "the agent has stopped"
        : LocalVolumeRule.FindObstacleToParking(view);

    /// <summary>A cluster that may not start would wait forever, although another tool can have started its pods.</summary>
    private static bool AwaitsRestore(ClusterView view) => RestoreSource.IsRequired(view.Desired.Cluster) && !InterruptsImport(view)
        && (view.ClusterId is not null || StartRule.FindObstacle(view) is null);
}
