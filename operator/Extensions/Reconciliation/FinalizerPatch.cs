// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>Adds and removes a finalizer with a patch, so that all other fields of the entity remain unchanged.</summary>
internal static class FinalizerPatch
{
    /// <summary>Adds a finalizer, unless the entity already has it. Returns the updated entity.</summary>
    public static Task<TEntity> AttachAsync<TEntity>(
        IKubernetesClient client, TEntity entity, string identifier, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var finalizers = entity.Metadata.Finalizers ?? [];
        return finalizers.Contains(identifier)
            ? Task.FromResult(entity)
            : PatchAsync(client, entity, [.. finalizers, identifier], cancellationToken);
    }

    /// <summary>Removes a finalizer if the entity has it. Returns the updated entity.</summary>
    public static Task<TEntity> DetachAsync<TEntity>(
        IKubernetesClient client, TEntity entity, string identifier, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        var finalizers = entity.Metadata.Finalizers ?? [];
        return finalizers.Contains(identifier)
            ? PatchAsync(client, entity, [.. finalizers.Where(name => name != identifier)], cancellationToken)
            : Task.FromResult(entity);
    }

    private static Task<TEntity> PatchAsync<TEntity>(
        IKubernetesClient client, TEntity entity, string[] finalizers, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        // A merge patch replaces the whole list, so include the resource version to avoid overwriting a concurrent change.
        var patch = JsonSerializer.Serialize(new { metadata = new { resourceVersion = entity.Metadata.ResourceVersion, finalizers } });
        return client.PatchAsync<TEntity>(
            new V1Patch(patch, V1Patch.PatchType.MergePatch), entity.Metadata.Name, entity.Metadata.NamespaceProperty,
            cancellationToken: cancellationToken);
    }
}
