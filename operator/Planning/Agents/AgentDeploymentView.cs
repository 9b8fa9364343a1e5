// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning.Agents;

/// <summary>The state of an agent Deployment and its pod.</summary>
internal sealed record AgentDeploymentView(string Name, string Uid) : IAgentView
{
    /// <summary>Kubernetes keeps the first rejection until it creates a pod. Only a new Deployment shows a later one.</summary>
    private static readonly TimeSpan RejectionLifetime = TimeSpan.FromMinutes(5);

    /// <inheritdoc cref="AgentJobView.OwnerUid"/>
    public string? OwnerUid { get; init; }

    public string? TemplateHash { get; init; }

    /// <summary>The IP address of the running pod with the current template, or null if there is none.</summary>
    public string? PodIp { get; init; }

    /// <summary>The reason why no pod is running, if Kubernetes reports one.</summary>
    public AgentProblem? StartProblem { get; init; }

    /// <summary>Since when the API server has rejected the pod, or null.</summary>
    public DateTimeOffset? RejectedSince { get; init; }

    public static AgentDeploymentView From(V1Deployment deployment, IEnumerable<AgentPod> pods)
    {
        var hash = deployment.GetAnnotation(Labels.TemplateHash);
        var pod = pods
            .Where(pod => pod.GetAnnotation(Labels.TemplateHash) == hash && pod.DeletionTimestamp() is null)
            .MaxBy(pod => pod.CreationTimestamp());
        var rejected = deployment.Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "ReplicaFailure", Status: "True" });
        return new AgentDeploymentView(deployment.Name(), deployment.Uid())
        {
            OwnerUid = deployment.GetController()?.Uid,
            TemplateHash = hash,
            PodIp = pod?.FindContainer()?.State?.Running is null ? null : pod.Status?.PodIP,
            StartProblem = rejected is null ? pod?.FindStartProblem() : AgentProblem.OfRejection(deployment, rejected.Message),
            RejectedSince = rejected?.LastTransitionTime is { } since ? DateTime.SpecifyKind(since, DateTimeKind.Utc) : null,
        };
    }

    /// <summary>Whether the Deployment is as desired, and its status can be trusted.</summary>
    public bool IsCurrent(V1Deployment desired, DateTimeOffset now) =>
        TemplateHash == desired.GetAnnotation(Labels.TemplateHash) && !(now - RejectedSince >= RejectionLifetime);
}
