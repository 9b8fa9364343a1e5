// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.AgentApi;

namespace Raft.Operator.Planning.Agents;

/// <summary>A pod of the agent. Caches are identified by type, so this type keeps agent pods apart from member pods.</summary>
[KubernetesEntity(Group = "", ApiVersion = "v1", Kind = V1Pod.KubeKind, PluralName = V1Pod.KubePluralName)]
internal sealed class AgentPod : KubernetesObject, IKubernetesObject<V1ObjectMeta>
{
    public V1ObjectMeta Metadata { get; set; } = new();

    public Placement? Spec { get; set; }

    public V1PodStatus? Status { get; set; }

    public V1ContainerStatus? FindContainer() =>
        Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == AgentNames.Container);

    /// <summary>Returns the reason why the container cannot start, or null if Kubernetes reports none.</summary>
    public AgentProblem? FindStartProblem()
    {
        if (FindContainer() is { State.Waiting: { Reason: not (null or "ContainerCreating" or "PodInitializing") } waiting } container)
        {
            return AgentProtocol.TryDecodeResult(container.LastState?.Terminated?.Message)?.Failure is { } failure
                ? AgentProblem.Of(failure)
                : new AgentProblem(waiting.Reason, $"pod {Metadata.Name} cannot start: {waiting.Message}");
        }

        return Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False" }) is { } scheduled
            ? new AgentProblem(scheduled.Reason ?? "Unschedulable", $"pod {Metadata.Name} cannot be scheduled: {scheduled.Message}")
            : null;
    }

    public sealed record Placement(string? NodeName);
}
