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

    /// <summary>After months, the nodes may have to be started, and the images pulled.</summary>
    private static readonly TimeSpan WakeTimeout = TimeSpan.FromMinutes(10);

    public static bool IsReported(RaftCluster? cluster) =>
        Finding.Read(cluster?.Status?.Conditions, ConditionTypes.Hibernated)?.Status == true;

    /// <summary>Whether a user, role or quota is unchanged while its cluster is parked. Tools then still take it for ready.</summary>
    public static bool KeepsStatus(RaftCluster? cluster, IRaftResource resource, RaftRoleStatus status) =>
        IsReported(cluster) && status.ObservedGeneration == resource.Generation();

    /// <summary>Returns the Hibernated condition, or null if the cluster has never been asked to park.</summary>
    public static Finding? Create(ClusterView view) => view switch
    {
        { IsParked: true } => new(true, Phases.Hibernated, "the pods are stopped; " + (HasQuorumOfVolumes(view) || !view.Bootstrapped
            ? "the volumes and the Secrets remain"
            : "too many PVCs have been deleted, so the cluster cannot wake without a recovery")),
        { Desired.Cluster.Spec.Hibernated: true } =>
            new(false, "Pending", $"the pods stop once {HibernationRule.FindObstacle(view) ?? "the operator can act"}"),
        { IsWaking: true } => new(false, ClusterView.Waking, "the members are starting"),
        _ => Previous(view) is null ? null : new(false, "Awake", "spec.hibernated is not true"),
    };

    /// <summary>Returns why no quorum is expected now, or null.</summary>
    public static Finding? ExplainOutage(ClusterView view)
    {
        if (view.IsParked)
            return new(false, Phases.Hibernated, "spec.hibernated is true");
        return view.IsWaking && HasQuorumOfVolumes(view) && !view.Slots.Any(slot => slot.Pod is { Problem: not null, Node: not null })
            && IsRecent(view)
                ? new(false, ClusterView.Waking, "the members are starting")
                : null;
    }

    /// <summary>Whether the cluster was parked so recently that its members may still be starting.</summary>
    public static bool IsRecent(ClusterView view) =>
        Previous(view) is { } since && (since.Status == "True" || view.Now.UtcDateTime - since.LastTransitionTime < WakeTimeout);

    private static bool HasQuorumOfVolumes(ClusterView view) =>
        OutageReport.IsQuorum(view, slot => slot is { Volume: { MemberId: not null, Terminating: false }, AwaitsIdentity: false });

    private static ClusterCondition? Previous(ClusterView view) =>
        view.Status.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.Hibernated);
}
