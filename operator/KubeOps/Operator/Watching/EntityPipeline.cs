// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Operator.Queue;
using KubeOps.Operator.Reconciliation;

namespace KubeOps.Operator.Watching;

internal interface IEntityPipeline
{
    /// <summary>Reconciles entities until canceled. Returns after the last running reconciliation has finished.</summary>
    Task RunAsync(CancellationToken cancellationToken);
}

/// <summary>Connects the watcher, the work queue and the reconciler for one entity type.</summary>
internal sealed class EntityPipeline<TEntity>(
    EntityWatcher<TEntity> watcher, WorkQueue<EntityKey> queue, Reconciler<TEntity> reconciler, OperatorSettings settings) : IEntityPipeline
    where TEntity : IKubernetesObject<V1ObjectMeta>
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var watching = watcher.RunAsync(cancellationToken);
        using var slots = new SemaphoreSlim(settings.ParallelReconciliation.MaxParallelReconciliations);
        try
        {
            while (true)
            {
                await slots.WaitAsync(cancellationToken).ConfigureAwait(false);
                var key = await queue.DequeueAsync(cancellationToken).ConfigureAwait(false);
                _ = Task.Run(() => ReconcileAsync(key, slots, cancellationToken), CancellationToken.None);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }

        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await queue.WaitUntilIdleAsync().ConfigureAwait(false);
    }

    private async Task ReconcileAsync(EntityKey key, SemaphoreSlim slots, CancellationToken cancellationToken)
    {
        TimeSpan? requeueAfter = null;
        try
        {
            requeueAfter = await reconciler.ReconcileAsync(key, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // No requeue is needed, because the next watch starts by reporting all existing entities.
        }
        finally
        {
            slots.Release();
            queue.Complete(key, requeueAfter);
        }
    }
}
