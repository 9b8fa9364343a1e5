// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a parked cluster, which is not expected to have a quorum.</summary>
internal static class HibernationReport
{
    /// <summary>The state of a resource that cannot be applied to a parked cluster.</summary>
    public static readonly Finding Suspension = new(null, Phases.Hibernated, "the RaftCluster is parked; set its spec.hibernated to false");

    public const string Pending = "Pending";

    /// <summary>After months, the nodes may have to be started, and the images pulled.</summary>
    private static readonly TimeSpan WakeTimeout = TimeSpan.FromMinutes(10);

    public static bool IsReported(RaftCluster? cluster) => cluster?.Status?.Phase == Phases.Hibernated
        || Finding.Read(cluster?.Status?.Conditions, ConditionTypes.Hibernated)?.Status == true;

    /// <summary>Whether the pods are stopped, or may stop before the status shows it.</summary>
    public static bool IsParking(RaftCluster? cluster) => IsReported(cluster)
        || (cluster?.Spec.Hibernated == true && Finding.Read(cluster.Status?.Conditions, ConditionTypes.Hibernated)?.Reason != Pending);

    /// <summary>Whether a user, role or quota is settled and unchanged while its cluster is parked. It then stays ready.</summary>
    public static bool KeepsStatus(RaftCluster? cluster, IRaftResource resource, RaftRoleStatus status) => IsParking(cluster)
        && status.ObservedGeneration == resource.Generation() && Finding.Read(status.Conditions, ConditionTypes.Reconciling) is null;

    /// <summary>Returns the Hibernated condition, or null if the cluster has never been asked to park.</summary>
    public static Finding? Create(ClusterView view) => view switch
    {
        { IsParked: true, Observation.Pods.IsEmpty: false } => new(false, RecordedProgress.Stopping, "the pods are stopping"),
        { IsParked: true } =>
            new(true, Phases.Hibernated, $"the pods are stopped; {FindLoss(view) ?? "the volumes and the Secrets remain"}"),
        { Desired.Cluster.Spec.Hibernated: true } => HibernationRule.FindObstacle(view) is { } obstacle
            ? new(false, Pending, $"the pods stop once {obstacle}")
            : new(false, RecordedProgress.Stopping, "the pods stop once the operator can act"),
        { IsWaking: true } when !HasQuorumOfVolumes(view) =>
            new(false, Phases.Waking, $"too few volumes remain{ListLostClaims(view)}"),
        { IsWaking: true } => new(false, Phases.Waking, "the members are starting"),
        _ => Previous(view) is null ? null : new(false, "Awake", "spec.hibernated is not true"),
    };

    /// <summary>Returns why a parked cluster could not wake, or null.</summary>
    public static string? FindLoss(ClusterView view) => view is { IsParked: true, Bootstrapped: true } && !HasQuorumOfVolumes(view)
        ? $"too few volumes remain, so after waking, the cluster needs `kubectl raft recover`{ListLostClaims(view)}"
        : null;

    /// <summary>Returns why no quorum is expected now, or null.</summary>
    public static Finding? ExplainOutage(ClusterView view)
    {
        if (view.IsParked)
            return new(false, Phases.Hibernated, "spec.hibernated is true");
        return view.IsWaking && HasQuorumOfVolumes(view) && !view.Slots.Any(slot => slot.Pod is { Problem: not null, Node: not null })
            && IsRecent(view)
                ? new(false, Phases.Waking, "the members are starting")
                : null;
    }

    /// <summary>Whether the cluster was parked so recently that its members may still be starting.</summary>
    public static bool IsRecent(ClusterView view) =>
        Previous(view) is { } since && (since.Status == "True" || view.Now.UtcDateTime - since.LastTransitionTime < WakeTimeout);

    /// <summary>Returns a clause that names the PVCs which a parked or waking cluster has lost, or an empty text.</summary>
    public static string ListLostClaims(ClusterView view) => (view.IsParked || view.IsWaking)
        && string.Join(", ", view.Slots.Where(slot => !HasData(slot)).Select(slot => view.Desired.Names.Claim(slot.Ordinal)))
            is { Length: > 0 } claims
            ? $"; these PVCs were deleted or are empty: {claims}"
            : "";

    private static bool HasQuorumOfVolumes(ClusterView view) => OutageReport.IsQuorum(view, HasData);

    private static bool HasData(MemberSlot slot) => slot is { Volume: { MemberId: not null, Terminating: false }, AwaitsIdentity: false };

    private static ClusterCondition? Previous(ClusterView view) =>
        view.Status.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.Hibernated);
}
