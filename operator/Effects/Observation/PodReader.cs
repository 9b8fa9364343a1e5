// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the pods of a cluster. For each terminating pod, also checks whether its node is lost.</summary>
internal sealed class PodReader(IKubernetesClient kubernetes)
{
    /// <summary>Removes the parts of the pod spec that <see cref="PodView"/> does not need, before the pod is cached.</summary>
    public static void Trim(V1Pod pod) => pod.Spec = new V1PodSpec
    {
        NodeName = pod.Spec?.NodeName,
        Containers = [.. (pod.Spec?.Containers ?? []).Select(each => new V1Container { Name = each.Name, Image = each.Image })],
    };

    public async Task<ImmutableArray<PodView>> ReadAsync(ClusterNames names, IObjectReader objects, CancellationToken cancellationToken)
    {
        var pods = await objects.ListAsync<V1Pod>(names, names.Pod, cancellationToken).ConfigureAwait(false);
        var views = await Task.WhenAll(pods.Select(async pod =>
            PodView.From(pod, names, await IsNodeLostAsync(pod, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(false);
        return [.. views.OfType<PodView>()];
    }

    /// <summary>
    /// Whether the pod's node is missing or not ready, or null if unknown. The node is read only for terminating pods, because the planner
    /// does not need the node state for other pods.
    /// </summary>
    private async Task<bool?> IsNodeLostAsync(V1Pod pod, CancellationToken cancellationToken) =>
        pod is { Metadata.DeletionTimestamp: not null, Spec.NodeName: { } node }
            ? await NodeReadiness.IsLostAsync(kubernetes.ApiClient, node, cancellationToken).ConfigureAwait(false)
            : null;
}
