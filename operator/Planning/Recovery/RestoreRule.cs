// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Initializes the first member from a backup, an etcd snapshot or the source of a standby. <see cref="BootstrapRule"/> records the IDs
/// before the restore and marks the cluster as bootstrapped after it. All attempts use the same IDs, and the member remains uninitialized
/// unless an attempt succeeds.
/// </summary>
internal static class RestoreRule
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(20);

    /// <summary>How long to wait for the Job's result once the member is ready. The result is only informational.</summary>
    private static readonly TimeSpan ResultTimeout = TimeSpan.FromSeconds(30);

    public static Step? Decide(ClusterView view)
    {
        if (view.Bootstrapped || view.ClusterId is null || !RestoreSource.IsRequired(view.Desired.Cluster))
            return null;
        if (HibernationRule.InterruptsImport(view))
            return FindJob(view) is { } job ? new BootstrapStep.DeleteRestoreJob("stopping the import before the members", job.Uid) : null;

        // BootstrapRule handles volumes that may contain other data, and pods on lost nodes.
        var first = view.FindSlot(0)!;
        return first.Identity?.ClusterId == view.ClusterId
            || (first.AwaitsIdentity && view.Slots.All(slot => slot.IsUninitialized(view.Desired.Uid)))
                ? Restore(view)
                : null;
    }

    /// <summary>Returns null once the first member has been restored and the Job no longer exists.</summary>
    public static Step? Restore(ClusterView view)
    {
        var (first, job) = (view.FindSlot(0)!, FindJob(view));
        if (first.Identity?.ClusterId == view.ClusterId)
            return job is null ? null : Complete(view, first, job);
        if (FindSourceProblem(view) is { } problem)
        {
            return job is null
                ? new Step.Wait(problem.Message, RequeueIntervals.Medium)
                : new BootstrapStep.DeleteRestoreJob($"stopping the restore: {problem.Message}", job.Uid);
        }

        if (first is not { AwaitsIdentity: true, Volume: { Terminating: false } volume })
            return new Step.Wait($"the restore is waiting for {first.Name} to start", RequeueIntervals.Short);

        var (clusterId, memberId) = (view.ClusterId!.Value, MemberId.Parse(view.Status.FirstMemberId)!.Value);
        var workload = BootstrapWorkloads.Restore(view, first, clusterId, memberId);
        var desired = AgentBuilder.Job(workload, view.Observation.Bootstrap.Image!, job);
        if (view.Observation.Bootstrap.Job is { Terminating: true })
            return new Step.Wait($"the previous Job {desired.Name()} is being deleted", RequeueIntervals.Short);
        if (job is null)
            return new BootstrapStep.StartRestore($"restoring {first.Name}", desired, volume.Name, volume.Uid, clusterId, memberId);
        if (job.Succeeded || volume.MemberId != memberId)
            return new BootstrapStep.DeleteRestoreJob($"restarting the restore, because {first.Name} has lost its volume", job.Uid);
        return Update(job, desired, "restarting the restore, because its settings or its member have changed") ?? Supervise(view, job);
    }

    /// <summary>Returns the reason the restore cannot start or has failed, or null if there is none.</summary>
    public static AgentProblem? FindProblem(ClusterView view) => view.FindSlot(0)?.Identity is not null
        ? null
        : FindSourceProblem(view) ?? FindJob(view)?.Failure ?? FindJob(view)?.StartProblem;

    public static AgentJobView? FindJob(ClusterView view) =>
        view.Observation.Bootstrap.Job is { Terminating: false } job && job.OwnerUid == view.Desired.Uid ? job : null;

    /// <summary>Returns null if the Job is as desired. The need for limits is known only while the rejected Job exists.</summary>
    public static Step? Update(AgentJobView job, V1Job desired, string reason) =>
        job.TemplateHash == desired.GetAnnotation(Labels.TemplateHash) ? null
        : job.StartProblem?.DemandsLimits == true ? new BootstrapStep.ReplaceRestoreJob(job.Uid, desired)
        : new BootstrapStep.DeleteRestoreJob(reason, job.Uid);

    /// <summary>Describes the state that a restore has reached, and the fate of the later writes.</summary>
    public static string DescribeResult(ClusterView view, DateTime? stateAt)
    {
        var recovery = view.Status.Recovery?.Backup is null ? null : view.Status.Recovery;
        var inPlace = view.Status.RestoreInPlace is { } latest && recovery is not null && latest.Proposal == recovery.Proposal
            ? latest
            : null;
        var state = (inPlace?.StateAt ?? stateAt) is { } time ? $"restored to {time:u}" : "restored";
        var hasReplacedOriginal = recovery is not null || view.Desired.Cluster.Spec.Bootstrap?.Backup?.Optional == true;
        return hasReplacedOriginal && inPlace?.Saved is null ? $"{state}; later writes are lost" : state;
    }

    private static Step Supervise(ClusterView view, AgentJobView job)
    {
        if (job.Failure is not { } failure)
            return new Step.Wait($"Job {job.Name} is restoring the data", RequeueIntervals.Short);
        if (job.Result?.Failure is { } reported && RestoreProposal.AfterFailure(view, reported) is { } next)
            return new RecoveryStep.RecordRecovery($"{next.Proposal} awaits approval, because the restore failed: {failure.Message}", next);
        if (job.Result?.Failure?.ExitCode is AgentExitCodes.InvalidTask or AgentExitCodes.UnusableData)
        {
            var remedy = view.Bootstrapped ? "remove the cause and" : "correct the spec or";
            return new Step.Wait($"the restore failed ({failure.Reason}); to retry, {remedy} delete Job {job.Name}", RequeueIntervals.Long);
        }

        return view.Now - (job.FinishedAt ?? job.CreatedAt) < RetryDelay
            ? new Step.Wait($"the restore failed ({failure.Reason}) and will be retried", RequeueIntervals.Short)
            : new BootstrapStep.DeleteRestoreJob($"retrying the failed restore: {failure.Message}", job.Uid);
    }

    /// <summary>
    /// Deletes the Job before other members join. Otherwise, a later attempt could form a second cluster with the same ID.
    /// </summary>
    private static Step Complete(ClusterView view, MemberSlot first, AgentJobView job)
    {
        var isOverdue = first.Pod is { Ready: true } pod && view.Now - pod.ReadyChangedAt >= ResultTimeout;
        if (job is { Result: null, Failure: null } && !isOverdue)
            return new Step.Wait($"waiting for the result of Job {job.Name}", RequeueIntervals.Short);
        var warning = job.Result?.Restore?.Warning ?? job.Result?.Restore?.BumpWarning;
        var reason = job.Result?.StartedEmpty == true ? "the store has no backup to restore"
            : job.Result?.Restore is { } result ? $"{first.Name} has been {DescribeResult(view, result.StateAt?.UtcDateTime)}"
            : $"{first.Name} has been initialized";
        return new BootstrapStep.CompleteRestore(warning is null ? reason : $"{reason}: {warning}", job.Uid, warning is not null);
    }

    private static AgentProblem? FindSourceProblem(ClusterView view)
    {
        var (cluster, observed) = (view.Desired.Cluster, view.Observation.Bootstrap);
        if (observed.Image is null)
            return BootstrapWorkloads.Disabled;
        if (observed.Job is { Terminating: false } job && job.OwnerUid != view.Desired.Uid)
            return new("NameConflict", $"Job {job.Name} was not created for this RaftCluster: delete it");
        if (RestoreSource.IsImport(cluster))
            return null;
        if (RestoreSource.Find(cluster, observed.Backup) is { } source)
            return StoreValidator.FindProblem(source.Store, observed.Store);
        if (cluster.Spec.Bootstrap?.Backup?.Name is not { } name)
            return new("SourceRemoved", "spec.bootstrap no longer specifies data to restore: set it again, or recreate the RaftCluster");
        return new(nameof(AgentFailureReason.BackupMissing), observed.Backup is { } backup
            ? $"RaftBackup {name} has not completed; its phase is {backup.Status?.Phase ?? BackupPhases.Pending}"
            : $"RaftBackup {name} does not exist; to restore without it, set spec.bootstrap.backup.storeRef instead");
    }
}
