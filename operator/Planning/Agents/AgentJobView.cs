// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;

namespace Raft.Operator.Planning.Agents;

/// <summary>The state of an agent Job and its pod.</summary>
internal sealed record AgentJobView(string Name, string Uid) : IAgentView
{
    /// <summary>Time after which a pod that has not started is considered stuck, even if Kubernetes does not report a problem.</summary>
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(45);

    /// <summary>UID of the controlling owner. It can belong to an earlier resource with the same name.</summary>
    public string? OwnerUid { get; init; }

    public string? TemplateHash { get; init; }

    public DateTimeOffset CreatedAt { get; init; }

    public bool Terminating { get; init; }

    /// <summary>The termination message of the agent, whether it has succeeded or failed.</summary>
    public AgentResult? Result { get; init; }

    /// <summary>Why the attempt failed, or null if it has not failed. An attempt can fail with or without a <see cref="Result"/>.</summary>
    public AgentProblem? Failure { get; init; }

    /// <summary>The reason why the pod has not started. It can still start later.</summary>
    public AgentProblem? StartProblem { get; init; }

    /// <summary>Time at which the container exited.</summary>
    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>The pod's IP address, or null if the agent is not running.</summary>
    public string? PodIp { get; init; }

    public bool Succeeded => Result is { Failure: null };

    /// <summary>Selects the pod that determines the Job's outcome. Before Kubernetes 1.26, a Job can replace a deleted pod.</summary>
    public static AgentPod? SelectPod(V1Job job, IEnumerable<AgentPod> pods) => pods
        .Where(pod => pod.GetController()?.Uid == job.Uid())
        .MaxBy(pod => (pod.FindContainer()?.State?.Terminated?.ExitCode == 0, pod.DeletionTimestamp() is null, pod.CreationTimestamp()));

    public static AgentJobView From(V1Job job, AgentPod? pod, bool isNodeLost, DateTimeOffset now)
    {
        var state = pod?.FindContainer()?.State;
        var result = AgentProtocol.TryDecodeResult(state?.Terminated?.Message);
        var createdAt = job.CreationTimestamp() ?? now;
        return new AgentJobView(job.Name(), job.Uid())
        {
            OwnerUid = job.GetController()?.Uid,
            TemplateHash = job.GetAnnotation(Labels.TemplateHash),
            CreatedAt = createdAt,
            Terminating = job.DeletionTimestamp() is not null,
            Result = result,
            Failure = result is { Failure: null } ? null : FindFailure(job, pod, result?.Failure, isNodeLost),
            StartProblem = state is { Running: not null } or { Terminated: not null }
                ? null
                : pod?.FindStartProblem() ?? (now - createdAt >= SlowStart ? DescribeSlowStart(job, pod) : null),
            FinishedAt = state?.Terminated is { } exit ? exit.FinishedAt ?? now : null,
            PodIp = state?.Running is null ? null : pod?.Status?.PodIP,
        };
    }

    /// <summary>Returns the most specific cause. An interrupted agent does not know why it was stopped, but Kubernetes may.</summary>
    private static AgentProblem? FindFailure(V1Job job, AgentPod? pod, AgentFailure? reported, bool isNodeLost)
    {
        var ended = job.Status?.Conditions?.FirstOrDefault(
            condition => condition is { Type: "Complete" or "Failed" or "FailureTarget", Status: "True" });
        if (reported is { Reason: not AgentFailureReason.Interrupted })
            return AgentProblem.Of(reported);
        if (ended?.Reason == "DeadlineExceeded")
            return new AgentProblem(ended.Reason, $"Job {job.Name()} did not finish before its deadline");
        if (pod is null)
            return ended is null ? null : new AgentProblem("PodDeleted", $"the pod of Job {job.Name()} was deleted");
        if (pod.Status is { Phase: "Failed", Reason: { } reason })
            return new AgentProblem(reason, $"pod {pod.Name()} was stopped: {pod.Status.Message}");
        if (reported is not null)
            return AgentProblem.Of(reported);
        if (pod.FindContainer()?.State?.Terminated is { } exit)
        {
            return exit.Reason == "OOMKilled"
                ? new AgentProblem(exit.Reason, $"pod {pod.Name()} ran out of memory; raise its memory limit")
                : new AgentProblem("AgentCrashed", $"pod {pod.Name()} exited with code {exit.ExitCode} without a result; see its logs");
        }

        return isNodeLost ? new AgentProblem("NodeLost", $"node {pod.Spec?.NodeName} of pod {pod.Name()} is not ready") : null;
    }

    private static AgentProblem DescribeSlowStart(V1Job job, AgentPod? pod) => pod is null
        ? new AgentProblem(
            AgentProblem.PodNotCreated,
            $"Job {job.Name()} has no pod; check its events for a missing service account, a quota or an admission policy")
        : new AgentProblem("PodNotStarted", $"pod {pod.Name()} has not started; check its events for a volume that cannot be mounted");
}
