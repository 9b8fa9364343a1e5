// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Runs the agent of a standby, and passes requests for a promotion to its members. Only they know whether the cluster is a standby, so
/// no change of the spec can promote it, or make it one again.
/// </summary>
internal static class StandbyRule
{
    /// <summary>Why a forced promotion is refused, and how to proceed.</summary>
    public const string ForceRefusal =
        "the source has responded within the last 10 s. Use a planned promotion, or stop the source and wait 10 s. If the wrong source "
        + "responds, correct or remove spec.bootstrap.follow, or stop that source, and wait 10 s. If another standby has frozen the source "
        + "and is lost, release the source with `etcdctl alarm disarm` or `kubectl raft promote SOURCE --force`; this standby then follows "
        + "again, and can be promoted as planned.";

    public static Step? RunAgent(ClusterView view)
    {
        var (cluster, observed, own) = (view.Desired.Cluster, view.Observation.Bootstrap, view.OwnFollowAgent);
        if (!view.NeedsFollowAgent && !view.WatchesOldSource)
        {
            var reason = cluster.Spec.Hibernated == true ? "stopping the agent before the members" : "the cluster has no source to follow";
            return own is null || view.IsPromotionOpen ? null : new StandbyStep.DeleteFollowAgent(reason, own.Uid);
        }

        if (observed.Image is not { } image || observed.FollowAgent != own)
            return null;

        // A new agent cannot vouch for an etcd that has stopped, so an update waits while the promotion relies on the running one.
        if (own is not null && view.StandbyStatus.IsPromoting() && view.Standby is null or { HasAgent: true, IsUnwatched: false })
            return null;

        var workload = view.WatchesOldSource
            ? BootstrapWorkloads.OldSource(cluster, view.ClusterId!.Value)
            : BootstrapWorkloads.Follow(cluster);
        var desired = AgentBuilder.Deployment(workload, image, own);
        var purpose = view.WatchesOldSource ? "watching whether the former source returns" : "running the agent for the source";
        return own?.IsCurrent(desired, view.Now) == true ? null : new StandbyStep.ApplyFollowAgent(purpose, desired);
    }

    public static Step? Promote(ClusterView view)
    {
        if (view.Desired.Cluster.GetAnnotation(Labels.Promote) is not { } text || view.Leader is null)
            return null;
        if (PromotionRequest.Parse(text) is not { } request || request.ClusterId != view.ClusterId)
            return Reject("it is malformed, or names another cluster ID; use `kubectl raft promote`");
        if (view.Standby?.Status is not { } status)
            return request.Action == PromotionAction.Force ? Complete(request) : Reject("the cluster is not a standby");
        if (IsDone(request, status))
            return Complete(request);
        if (FindObstacle(view, request, status) is { } obstacle)
            return Reject(obstacle);

        var seconds = view.Desired.Cluster.Spec.Bootstrap?.Follow?.PromotionTimeoutSeconds ?? FollowSpec.DefaultPromotionTimeoutSeconds;
        return new StandbyStep.RequestPromotion($"passing the request {request} to the members", request, TimeSpan.FromSeconds(seconds));
    }

    /// <summary>Returns why the agent cannot run, if the operator knows it.</summary>
    public static AgentProblem? FindAgentProblem(ClusterView view) => view.Observation.Bootstrap switch
    {
        _ when view.Desired.Cluster.Spec.Bootstrap?.Follow is null => new("NoSource", "spec.bootstrap.follow is not set; set it again"),
        { Image: null } => BootstrapWorkloads.Disabled,
        { FollowAgent: { } agent } when view.OwnFollowAgent is null =>
            new("NameConflict", $"Deployment {agent.Name} was not created for this RaftCluster: delete it"),
        var observed => observed.FollowAgent?.StartProblem,
    };

    private static bool IsDone(PromotionRequest request, FollowStatus status) => request.Action switch
    {
        PromotionAction.Confirm => status.Attempt == request.Number && status.Phase is StandbyPhases.Confirmed or StandbyPhases.Promoted,
        PromotionAction.Cancel => status.Attempt > request.Number || status.Phase is StandbyPhases.Following or StandbyPhases.Stalled,
        PromotionAction.Force => !status.RejectsWrites(),
        _ => status.Attempt >= request.Number,
    };

    private static string? FindObstacle(ClusterView view, PromotionRequest request, FollowStatus status) => request.Action switch
    {
        PromotionAction.Force when status.SourceResponds => ForceRefusal,
        PromotionAction.Force => status.Revision == request.Number ? null : "the revision has changed since the approval",
        _ when !status.IsStandby() => "the cluster is not a standby",
        PromotionAction.Confirm => status.Attempt == request.Number && status.Phase == StandbyPhases.Drained
            ? null
            : "this promotion is not waiting for etcd to stop; if it was abandoned, start etcd again",
        PromotionAction.Cancel => status.Attempt == request.Number ? null : "this promotion has not begun",
        _ when status.Phase != StandbyPhases.Following || request.Number != status.Attempt + 1 =>
            "the standby is stalled, or another promotion has begun",
        _ => view.IsComplete && view.Standby!.HasAgent ? null : "a planned promotion needs healthy members and a running agent",
    };

    private static StandbyStep.EndPromotionRequest Complete(PromotionRequest request) =>
        new($"the request {request} has been handled", WasRejected: false);

    private static StandbyStep.EndPromotionRequest Reject(string cause) =>
        new($"rejecting the annotation {Labels.Promote}: {cause}", WasRejected: true);
}
