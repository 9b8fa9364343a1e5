// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;

namespace KubeOps.Operator.Reconciliation;

/// <summary>Adds and removes finalizers. As in KubeOps, each change replaces the whole entity.</summary>
internal static class FinalizerList
{
    public static Task<TEntity> AddAsync<TEntity>(
        IKubernetesClient client, TEntity entity, string identifier, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        if (entity.Metadata.Finalizers?.Contains(identifier) == true)
            return Task.FromResult(entity);
        entity.Metadata.Finalizers = [.. entity.Metadata.Finalizers ?? [], identifier];
        return client.UpdateAsync(entity, cancellationToken);
    }

    public static Task<TEntity> RemoveAsync<TEntity>(
        IKubernetesClient client, TEntity entity, string identifier, CancellationToken cancellationToken)
        where TEntity : IKubernetesObject<V1ObjectMeta>
    {
        if (entity.Metadata.Finalizers?.Contains(identifier) != true)
            return Task.FromResult(entity);
        entity.Metadata.Finalizers = [.. entity.Metadata.Finalizers.Where(name => name != identifier)];
        return client.UpdateAsync(entity, cancellationToken);
    }
}
