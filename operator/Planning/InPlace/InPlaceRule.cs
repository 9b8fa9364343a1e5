// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.InPlace;

/// <summary>
/// Returns a running cluster to an earlier state. It verifies the target, pauses the writes and saves the last state. From there on, it is
/// a recovery from a backup, which <see cref="QuorumRecoveryRule"/> carries out. <c>docs/explanation/recovery.md</c> describes the states.
/// </summary>
internal static class InPlaceRule
{
    /// <summary>After this time, the preview is out of date. It also keeps a parked cluster from restoring itself when it wakes.</summary>
    public static readonly TimeSpan ProposalLifetime = TimeSpan.FromHours(1);

    /// <summary>Waits only while the writes are pausing, so all other operations continue until then.</summary>
    public static Step? Decide(ClusterView view)
    {
        var restore = view.Status.RestoreInPlace;
        if (EndStrayPause(view, restore) is { } resume)
            return resume;
        if (restore is null || !restore.IsOpen())
            return Accept(view, restore);
        if (restore.IsPreparing() && FindCauseToCancel(view, restore) is { } cause)
            return InPlaceTransitions.Cancel(view, restore, cause);

        return restore.State switch
        {
            InPlaceStates.Verifying => TrialRule.Decide(view, restore) ?? PreviewRule.Decide(view, restore),
            InPlaceStates.Proposed => TrialRule.Decide(view, restore) ?? Begin(view, restore),
            InPlaceStates.Saving => SaveRule.Decide(view, restore),
            InPlaceStates.Restoring => Follow(view, restore),
            _ => CleanUp(view) ?? InPlaceTransitions.Enter(view, restore, InPlaceStates.Canceled, "the restore in place has been canceled"),
        };
    }

    /// <summary>Polls, because no event signals that the trial pod has started, or that a proposal has expired.</summary>
    public static Step? Wait(ClusterView view) => view.Status.RestoreInPlace is { } restore && restore.IsPreparing()
        ? new Step.Wait(DescribeWait(view, restore), RequeueIntervals.Short)
        : null;

    public static bool IsApproved(ClusterView view, InPlaceStatus restore) =>
        view.Desired.Cluster.GetAnnotation(Labels.ApproveRestore)?.Trim() == restore.Proposal;

    /// <summary>Describes the wait of a restore that is being prepared.</summary>
    public static string DescribeWait(ClusterView view, InPlaceStatus restore) => restore.State switch
    {
        InPlaceStates.Verifying => PreviewRule.DescribeWait(view),
        InPlaceStates.Saving => SaveRule.DescribeWait(view),
        _ when !IsApproved(view, restore) => $"the restore in place awaits approval; see the {ConditionTypes.RestoringInPlace} condition",
        _ => $"the approved restore in place waits, because {FindObstacle(view) ?? "it is about to begin"}",
    };

    /// <summary>Also ends the pause of a deleted RaftCluster, which its retained volumes still have.</summary>
    private static InPlaceStep.ResumeWrites? EndStrayPause(ClusterView view, InPlaceStatus? restore) =>
        view.Pause is { } pause && !(restore?.State == InPlaceStates.Saving && restore.Pause == pause)
            ? new("resuming the writes", view.ClusterId!.Value, pause)
            : null;

    private static InPlaceStep? Accept(ClusterView view, InPlaceStatus? previous)
    {
        if (view.Desired.Cluster.GetAnnotation(Labels.RestoreInPlace) is not { } text)
            return null;
        if (InPlaceRequest.TryParse(text, out var problem) is not { } request)
            return Reject(problem!);

        if (IsCarriedOut(view, text))
            return null;
        if (ClusterId.Parse(request.Replaces) != view.ClusterId)
            return Reject($"replaces must be the ID of the running cluster, {view.ClusterId}");
        if (FindRefusal(view) is { } refusal)
            return Reject(refusal);

        var accepted = new InPlaceStatus { Request = text, Saved = previous?.Saved };
        return InPlaceTransitions.Enter(view, accepted, InPlaceStates.Verifying, "verifying the target of a restore in place");
    }

    /// <summary>A tool can keep applying such a request. It has no effect, not even on a later one that it overwrites.</summary>
    private static bool IsCarriedOut(ClusterView view, string? text) =>
        text is not null && ClusterId.Parse(InPlaceRequest.TryParse(text, out _)?.Replaces) is { } former && view.IsFormerCluster(former);

    private static InPlaceStep.EndRestoreRequest Reject(string cause) =>
        new($"rejecting the annotation {Labels.RestoreInPlace}: {cause}", WasRejected: true);

    private static string? FindRefusal(ClusterView view) =>
        InPlaceRequest.FindRefusal(view.Status, view.StandbyStatus) ?? StartRule.FindRecoveryObstacle(view, new())?.Message;

    private static string? FindCauseToCancel(ClusterView view, InPlaceStatus restore)
    {
        var annotation = view.Desired.Cluster.GetAnnotation(Labels.RestoreInPlace);
        if (annotation != restore.Request && !IsCarriedOut(view, annotation))
            return "the request was withdrawn";
        if (ClusterId.Parse(InPlaceRequest.TryParse(restore.Request, out _)?.Replaces) != view.ClusterId)
            return "a recovery has replaced the cluster since the request";
        if (restore.State == InPlaceStates.Proposed && view.Now.UtcDateTime - restore.Since > ProposalLifetime)
            return "it has not begun within an hour of its preview";
        return FindRefusal(view);
    }

    private static InPlaceStep.RecordInPlace? Begin(ClusterView view, InPlaceStatus restore)
    {
        if (!IsApproved(view, restore) || FindObstacle(view) is not null)
            return null;

        var saving = restore with { Pause = InPlaceTransitions.DrawNumber(view) };
        return InPlaceTransitions.Enter(view, saving, InPlaceStates.Saving, $"a user has approved the restore {restore.Proposal}");
    }

    /// <summary>Returns why new members might not start now, as a clause, or null.</summary>
    private static string? FindObstacle(ClusterView view) =>
        TrialRule.DescribeWait(view)
        ?? Precedence.FindObstacle(DueChange.RestoreInPlace, view.HasQuorum ? view.Ongoing : Operations.None)
        ?? (view.PodRejection is { } rejection ? $"Kubernetes would reject the new pods: {rejection}" : null)
        ?? (Dependencies.CanReplacePods(view) ? null : "the objects that new pods need are not up to date");

    private static Step? Follow(ClusterView view, InPlaceStatus restore)
    {
        if (view.Status.Recovery?.Proposal != restore.Proposal)
            return InPlaceTransitions.Cancel(view, restore, $"its target has become unusable; see {ConditionTypes.RecoveryProposed}");
        if (view.IsReplacingInPlace)
            return null;

        var result = $"the cluster has been {RestoreRule.DescribeResult(view, restore.StateAt)}";
        var completion = InPlaceTransitions.Enter(view, restore, InPlaceStates.Completed, result);
        return CleanUp(view) ?? completion with { ChangedStore = restore.Saved?.Store };
    }

    private static Step? CleanUp(ClusterView view)
    {
        var cluster = view.Desired.Cluster;
        if (PreparationJob.Find(view) is { } job)
            return new InPlaceStep.EndPreparation($"deleting Job {job.Name}", job.Uid);
        if (TrialRule.End(view) is { } trial)
            return trial;

        // Another request may already have taken the place of this one.
        var request = cluster.GetAnnotation(Labels.RestoreInPlace);
        var hasApproval = cluster.GetAnnotation(Labels.ApproveRestore) is not null;
        var hasRemains = request is null ? hasApproval : request == view.Status.RestoreInPlace!.Request;
        return hasRemains ? new InPlaceStep.EndRestoreRequest("removing the request for the restore in place") : null;
    }
}
