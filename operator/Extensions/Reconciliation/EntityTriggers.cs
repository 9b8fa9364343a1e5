// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Queue;
using Microsoft.Extensions.Hosting;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>Interval at which each entity is reconciled even without changes.</summary>
internal sealed record ResyncPeriod(TimeSpan Period);

/// <summary>Triggers reconciliations periodically and when an owned object changes. KubeOps does neither.</summary>
internal sealed class EntityTriggers<T>(
    Informer<T> entities, IEnumerable<IInformer> informers, EntityQueue<T> queue, Leadership leadership, ResyncPeriod resync, TimeProvider time)
    : BackgroundService
    where T : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Debounce delay that coalesces bursts of changes, such as updates to a StatefulSet's pods.</summary>
    private static readonly TimeSpan ChangeDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>The period over which reconciliations are spread after an API server outage.</summary>
    private static readonly TimeSpan RecoveryPeriod = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Enqueues an entity for reconciliation if this replica holds the lease. KubeOps does not perform this check itself.
    /// </summary>
    public void Enqueue(ObjectKey key, TimeSpan delay = default)
    {
        if (leadership.IsHeld && entities.Cache.Get(key, key.Name) is { } entity)
        {
            _ = queue(
                entity, ReconciliationType.Modified, ReconciliationTriggerSource.Operator, delay, retryCount: 0, CancellationToken.None);
        }
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Skip the entity informer, because KubeOps already watches the entities.
        foreach (var informer in informers.Where(informer => informer != entities))
            informer.Changed += key => Enqueue(key, ChangeDelay);
        // Requeue all entities after an outage, because KubeOps drops an entity from its queue after failing to read it for about a minute.
        entities.Reconnected += () => EnqueueAll(RecoveryPeriod);
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(resync.Period, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
                EnqueueAll(resync.Period);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
        }
    }

    private void EnqueueAll(TimeSpan period)
    {
        foreach (var entity in entities.Cache.ListAll())
            Enqueue(ObjectKey.Of(entity), period * Random.Shared.NextDouble());
    }
}
