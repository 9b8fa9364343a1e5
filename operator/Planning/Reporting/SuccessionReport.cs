// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports a cluster whose standby has taken over: as blocked if it is stopped, and as a second writer if it runs.</summary>
internal static class SuccessionReport
{
    public const string Replaced = "Replaced";

    /// <summary>Returns why no pod starts, or null.</summary>
    public static Finding? ExplainBlock(ClusterView view) =>
        SuccessionRule.FindObstacle(view) is { } succession ? new(false, Replaced, succession.DescribeBlock(view)) : null;

    /// <summary>Returns the condition SecondWriter, or null.</summary>
    public static Finding? CreateWarning(ClusterView view)
    {
        if (view.StandbyStatus.RejectsWrites() || view.IsParked || !view.Bootstrapped || view.StatefulSetReplicas == 0)
            return null;
        if (SuccessionRule.FindSuccessor(view) is { } succession)
        {
            return new(
                true, Replaced,
                $"RaftCluster {succession.Successor} has been promoted in place of this cluster, which accepts writes too. Park or delete "
                + "the one that your applications must not use, also in Git. After a drill, delete the promoted cluster with its PVCs. "
                + $"To end this warning while those PVCs exist, run: {succession.DescribeApproval(view)}");
        }

        if (!view.WatchesOldSource || view.Observation.Bootstrap.OldSource is not { } report)
            return null;
        var found = "This cluster was promoted by force, but a cluster at "
            + string.Join(", ", view.Desired.Cluster.Spec.Bootstrap!.Follow!.Endpoints);
        const string Remedy = "Stop the one that your applications must not use, also in Git. To keep both, remove spec.bootstrap.follow.";
        return report switch
        {
            { IsOldSourceWritable: true } => new(true, "SourceWritable", $"{found} accepts writes too. {Remedy}"),
            { OldSourceRefusal: { } cause } =>
                new(null, "SourceUnverified", $"{found} may accept writes too ({PodTrouble.Shorten(cause)}). If it does: {Remedy}"),
            _ => null,
        };
    }
}
