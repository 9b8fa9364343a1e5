// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the pods of a cluster.</summary>
internal static class PodReader
{
    /// <summary>Removes the parts of the pod spec that <see cref="PodView"/> does not need, before the pod is cached.</summary>
    public static void Trim(V1Pod pod) => pod.Spec = new V1PodSpec
    {
        NodeName = pod.Spec?.NodeName,
        Containers = [.. (pod.Spec?.Containers ?? []).Select(each => new V1Container { Name = each.Name, Image = each.Image })],
        InitContainers = pod.Spec?.InitContainers?.Where(PodView.IsFileRestore)
            .Select(init => new V1Container { Name = init.Name }).ToList(),
        Tolerations = pod.Spec?.Tolerations?.Where(PodView.ToleratesOutage).ToList(),
    };

    public static async Task<ImmutableArray<PodView>> ReadAsync(
        ClusterNames names, IObjectReader objects, CancellationToken cancellationToken)
    {
        var pods = await objects.ListAsync<V1Pod>(names, names.Pod, cancellationToken).ConfigureAwait(false);
        return [.. pods.Select(pod => PodView.From(pod, names)).OfType<PodView>()];
    }
}
