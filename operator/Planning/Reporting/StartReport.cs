// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports why a cluster does not start, and a cluster that runs although another one has taken over.</summary>
internal static class StartReport
{
    /// <summary>Returns the obstacle of the <see cref="StartRule"/>, or null.</summary>
    public static Finding? Explain(ClusterView view) =>
        StartRule.FindObstacle(view) is { } obstacle ? new(false, obstacle.Reason, obstacle.Message) { Actions = obstacle.Actions } : null;

    /// <summary>Returns why no quorum is expected, or null.</summary>
    public static Finding? ExplainBlock(ClusterView view) => Explain(view) is { Reason: StartObstacle.Replaced } block ? block : null;

    /// <summary>Returns the condition SecondWriter, or null.</summary>
    public static Finding? CreateWarning(ClusterView view)
    {
        var hasStarted = view.Bootstrapped ? view.StatefulSetReplicas > 0 : StartRule.HasRestoredPods(view);
        if (!hasStarted || view.IsParked || RejectsWrites(view))
            return null;
        if (ExplainBlock(view) is { } block)
            return block with { Status = true };

        // A cluster that has been released accepts writes for a moment before its own record is deleted.
        var freeze = view.Observation.Freeze is { } record && !RetainedVolumes.WasFrozen(view, record) ? record : null;
        return Succession.Find(view, freeze) is { } succession ? WarnOfSuccessor(view, succession) : WarnOfOldSource(view);
    }

    /// <summary>Until a recreated RaftCluster has seen a leader, only its volumes know whether it is a standby.</summary>
    private static bool RejectsWrites(ClusterView view) =>
        view is { Leader: null, Status.Standby: null } ? RetainedVolumes.RejectedWrites(view) : view.StandbyStatus.RejectsWrites();

    private static Finding WarnOfSuccessor(ClusterView view, Succession succession)
    {
        var approval = StartActions.Approve(view.Desired.Names, succession);
        var drill = succession.Successor is { } name ? $" {StartActions.DescribeDrill(name)}" : "";
        var message = $"{succession.Describe(view.Desired.Names)} This cluster accepts writes too. Park the one that your applications "
            + $"must not use, also in Git.{drill} {approval.Description}, run: {approval.Command}";
        return new(true, StartObstacle.Replaced, message) { Actions = [approval] };
    }

    private static Finding? WarnOfOldSource(ClusterView view)
    {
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
