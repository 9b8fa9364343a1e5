// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Finalizer;
using KubeOps.KubernetesClient;
using Microsoft.Extensions.DependencyInjection;

namespace KubeOps.Operator.Reconciliation;

/// <param name="Identifier">Name of the finalizer in <c>metadata.finalizers</c>.</param>
/// <param name="Implementation">A type that implements <see cref="IEntityFinalizer{TEntity}"/>.</param>
internal sealed record FinalizerRegistration<TEntity>(string Identifier, Type Implementation)
    where TEntity : IKubernetesObject<V1ObjectMeta>;

/// <summary>Attaches, runs and detaches the registered finalizers of a type.</summary>
internal sealed class Finalizers<TEntity>(
    IKubernetesClient client, OperatorSettings settings, IEnumerable<FinalizerRegistration<TEntity>> registrations)
    where TEntity : IKubernetesObject<V1ObjectMeta>
{
    private readonly IReadOnlyList<FinalizerRegistration<TEntity>> _registrations = [.. registrations];

    /// <summary>Attaches missing finalizers if automatic attachment is enabled. Returns the updated entity.</summary>
    public async Task<TEntity> AttachAsync(TEntity entity, CancellationToken cancellationToken)
    {
        if (!settings.AutoAttachFinalizers)
            return entity;
        foreach (var registration in _registrations)
            entity = await FinalizerList.AddAsync(client, entity, registration.Identifier, cancellationToken).ConfigureAwait(false);
        return entity;
    }

    /// <summary>
    /// Runs all registered finalizers for an entity that is being deleted, without waiting for other controllers' finalizers.
    /// </summary>
    public async Task<ReconciliationResult<TEntity>> RunAsync(TEntity entity, IServiceProvider services, CancellationToken cancellationToken)
    {
        foreach (var registration in _registrations)
        {
            if (entity.Metadata.Finalizers?.Contains(registration.Identifier) != true)
                continue;
            var finalizer = (IEntityFinalizer<TEntity>)services.GetRequiredService(registration.Implementation);
            var result = await finalizer.FinalizeAsync(entity, cancellationToken).ConfigureAwait(false);
            // A finalizer that has not finished returns a failure or a requeue delay.
            if (!result.IsSuccess || result.RequeueAfter is not null)
                return result;
            if (settings.AutoDetachFinalizers)
                entity = await FinalizerList.RemoveAsync(client, entity, registration.Identifier, cancellationToken).ConfigureAwait(false);
        }

        return ReconciliationResult<TEntity>.Success(entity);
    }
}
