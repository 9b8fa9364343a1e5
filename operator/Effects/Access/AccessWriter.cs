// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Planning.Access;

namespace Raft.Operator.Effects.Access;

/// <summary>Writes the NetworkPolicy of a cluster, and the statuses that report on access.</summary>
internal sealed class AccessWriter(IKubernetesClient kubernetes)
{
    public Task<V1NetworkPolicy?> FindPolicyAsync(RaftCluster cluster, CancellationToken stop) =>
        kubernetes.GetAsync<V1NetworkPolicy>(cluster.Name(), cluster.Namespace(), stop);

    /// <exception cref="StepRejectedException">The step is blocked.</exception>
    public Task ExecuteAsync(RaftCluster cluster, PolicyStep? step, CancellationToken stop) => step switch
    {
        PolicyStep.Create create => kubernetes.CreateAsync(create.Policy, stop),
        PolicyStep.Update update => kubernetes.UpdateAsync(update.Policy, stop),
        PolicyStep.Delete => kubernetes.DeleteAsync<V1NetworkPolicy>(cluster.Name(), cluster.Namespace(), stop),
        PolicyStep.Blocked blocked => throw new StepRejectedException(blocked.Reason),
        _ => Task.CompletedTask,
    };

    /// <summary>Writes a part of a resource's status, unless its JSON equals <paramref name="previous"/>.</summary>
    public async Task WriteStatusAsync<T>(T resource, string path, string? previous, object status, CancellationToken stop)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var json = KubernetesJson.Serialize(status);
        if (json == previous)
            return;

        var patch = $$"""
            [{"op": "test", "path": "/metadata/uid", "value": "{{resource.Uid()}}"}, {"op": "add", "path": "{{path}}", "value": {{json}} }]
            """;
        await kubernetes.ApiClient.CustomObjects.PatchNamespacedCustomObjectStatusAsync(
            new V1Patch(patch, V1Patch.PatchType.JsonPatch), RaftCluster.Group, RaftCluster.Version, resource.Namespace(),
            typeof(T).GetKubernetesTypeMetadata().PluralName, resource.Name(), fieldManager: "raft-operator-access",
            cancellationToken: stop).ConfigureAwait(false);
    }
}
