// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using KubeOps.KubernetesClient;
using KubeOps.Operator.Queue;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace KubeOps.Operator.Reconciliation;

/// <summary>Runs one reconciliation: calls the finalizers or the controller, and determines when to retry after a failure.</summary>
internal sealed class Reconciler<TEntity>(
    IServiceScopeFactory scopes,
    IKubernetesClient client,
    Finalizers<TEntity> finalizers,
    Backoff backoff,
    ILogger<Reconciler<TEntity>> logger)
    where TEntity : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Number of consecutive conflicts that are tolerated before a warning is logged. Occasional conflicts are normal.</summary>
    private const int ExpectedConflicts = 3;

    private readonly ConcurrentDictionary<EntityKey, int> _failures = new();
    private readonly ConcurrentDictionary<EntityKey, TEntity> _deleted = new();

    /// <summary>Stores a deleted entity until it is passed to <see cref="IEntityController{TEntity}.DeletedAsync"/>.</summary>
    public void MarkDeleted(TEntity entity) => _deleted[EntityKey.Of(entity)] = entity;

    /// <summary>
    /// Reconciles an entity and returns the requeue interval, or null if no requeue is needed. Throws only on cancellation; all failures
    /// are retried indefinitely.
    /// </summary>
    public async Task<TimeSpan?> ReconcileAsync(EntityKey key, CancellationToken cancellationToken)
    {
        ReconciliationResult<TEntity>? result;
        try
        {
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                result = await CallControllerAsync(key, scope.ServiceProvider, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (HttpOperationException error) when (error.Response?.StatusCode == HttpStatusCode.Conflict)
        {
            var previousFailures = CountFailure(key);
            var delay = backoff.GetDelay(previousFailures);
            logger.Log(
                previousFailures < ExpectedConflicts ? LogLevel.Debug : LogLevel.Warning,
                "{Entity} changed during its reconciliation (attempt {Attempt}); retrying in {Delay}: {Error}",
                key, previousFailures + 1, delay, error.Response.Content);
            return delay;
        }
        catch (Exception error)
        {
            return HandleFailure(key, error.Message, error, null);
        }

        if (result is { IsSuccess: false })
            return HandleFailure(key, result.ErrorMessage, result.Error, result.RequeueAfter);
        _failures.TryRemove(key, out _);
        return result?.RequeueAfter;
    }

    /// <summary>Invokes the controller or the finalizers. Returns null if the entity does not exist.</summary>
    private async Task<ReconciliationResult<TEntity>?> CallControllerAsync(
        EntityKey key, IServiceProvider services, CancellationToken cancellationToken)
    {
        var controller = services.GetRequiredService<IEntityController<TEntity>>();
        if (_deleted.TryGetValue(key, out var deleted))
        {
            var result = await controller.DeletedAsync(deleted, cancellationToken).ConfigureAwait(false);
            if (!result.IsSuccess)
                return result;
            // Keep the entry if another entity with this name has been deleted during the call.
            _deleted.TryRemove(KeyValuePair.Create(key, deleted));
        }

        // Read the live entity: the queue holds only keys, and the controller must not see stale write-once status fields.
        if (await client.GetAsync<TEntity>(key.Name, key.Namespace, cancellationToken).ConfigureAwait(false) is not { } entity)
            return null;
        if (entity.Metadata.DeletionTimestamp is not null)
            return await finalizers.RunAsync(entity, services, cancellationToken).ConfigureAwait(false);
        entity = await finalizers.AttachAsync(entity, cancellationToken).ConfigureAwait(false);
        return await controller.ReconcileAsync(entity, cancellationToken).ConfigureAwait(false);
    }

    private TimeSpan HandleFailure(EntityKey key, string message, Exception? exception, TimeSpan? requeueAfter)
    {
        var previousFailures = CountFailure(key);
        var delay = requeueAfter ?? backoff.GetDelay(previousFailures);
        logger.LogWarning(
            exception, "Attempt {Attempt} to reconcile {Entity} failed; retrying in {Delay}: {Error}",
            previousFailures + 1, key, delay, message);
        return delay;
    }

    /// <summary>Records a failure and returns the number of consecutive failures that preceded it.</summary>
    private int CountFailure(EntityKey key) => _failures.AddOrUpdate(key, 1, (_, count) => count + 1) - 1;
}
