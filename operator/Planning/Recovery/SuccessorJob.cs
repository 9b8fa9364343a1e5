// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Keeps a promoted cluster from returning after its own standby has been promoted by force. Its volumes cannot know that. But after a
/// failback, that standby has the endpoints which are still in the manifest, so an agent asks there before any pod starts.
/// </summary>
internal static class SuccessorJob
{
    private const string Repeating = "repeating the check for a successor";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(20);

    /// <summary>The result is needed until the members have started. Nothing reads the Job afterwards, so Kubernetes deletes it.</summary>
    private static readonly TimeSpan JobLifetime = TimeSpan.FromMinutes(10);

    public static Step Advance(ClusterView view, StartObstacle obstacle)
    {
        var (observed, job) = (view.Observation.Bootstrap, RestoreRule.FindJob(view));
        if (job?.Result?.IsReplaced == true)
            return RoleRecordRule.RecordReplacement(view) ?? Wait("the cluster has been replaced");
        if (observed.Image is not { } image)
            return Wait(BootstrapWorkloads.Disabled.Message);
        if (job is null && observed.Job is not null)
            return Wait($"Job {observed.Job.Name} must be deleted first");

        var workload = BootstrapWorkloads.Successor(view.Desired.Cluster, RetainedVolumes.Find(view)[0].ClusterId ?? default);
        var desired = AgentBuilder.Job(workload, image, job);
        desired.Spec.TtlSecondsAfterFinished = (int)JobLifetime.TotalSeconds;
        if (job is null)
            return new BootstrapStep.CheckSource(obstacle.Message, desired);
        if (job.Failure is not null && view.Now - (job.FinishedAt ?? job.CreatedAt) >= RetryDelay)
            return new BootstrapStep.DeleteRestoreJob(Repeating, job.Uid);
        return RestoreRule.Update(job, desired, Repeating)
            ?? Wait(job.StartProblem?.Message ?? $"Job {job.Name} checks that no standby has replaced the retained cluster");
    }

    private static Step.Wait Wait(string cause) =>
        new($"{cause}; to start without this check, remove spec.bootstrap", RequeueIntervals.Short);
}
