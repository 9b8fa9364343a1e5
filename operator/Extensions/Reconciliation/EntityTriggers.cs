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

/// <summary>A cache whose objects belong to entities of the type <typeparamref name="TOwner"/>.</summary>
internal sealed record OwnedCache<TOwner>(IInformer Informer);

/// <summary>Triggers reconciliations periodically and when an owned object changes. KubeOps does neither.</summary>
internal sealed class EntityTriggers<T>(
    Informer<T> entities, IEnumerable<OwnedCache<T>> owned, EntityQueue<T> queue, Leadership leadership, ResyncPeriod resync,
    Watchdog watchdog, TimeProvider time) : BackgroundService
    where T : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Debounce delay that coalesces bursts of changes, such as updates to a StatefulSet's pods.</summary>
    private static readonly TimeSpan ChangeDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>The period over which reconciliations are spread after an API server outage.</summary>
    private static readonly TimeSpan RecoveryPeriod = TimeSpan.FromSeconds(20);

    /// <summary>Enqueues an entity for reconciliation if this replica holds the lease.</summary>
    public void Enqueue(ObjectKey key, TimeSpan delay = default)
    {
        if (leadership.IsHeld && entities.Cache.Find(key) is { } entity)
        {
            watchdog.Expect(entity, delay);
            _ = queue(
                entity, ReconciliationType.Modified, ReconciliationTriggerSource.Operator, delay, retryCount: 0, CancellationToken.None);
        }
    }

    /// <summary>Enqueues an entity because an object that it depends on has changed.</summary>
    public void OnChanged(ObjectKey key) => Enqueue(key, ChangeDelay);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var cache in owned)
            cache.Informer.Changed += OnChanged;
        entities.Cache.Stored += watchdog.ExpectChange;
        entities.Cache.Removed += entity => watchdog.Expect(entity, TimeSpan.Zero); // so that it is forgotten

        // Requeue all entities after an outage, because KubeOps drops an entity from its queue after failing to read it for about a minute.
        entities.Reconnected += () => EnqueueAll(RecoveryPeriod);
        return base.StartAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        RepeatAsync(resync.Period, () => EnqueueAll(resync.Period), stoppingToken),
        RepeatAsync(Watchdog.DelayMax / 5, EnqueueOverdue, stoppingToken));

    private async Task RepeatAsync(TimeSpan period, Action action, CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(period, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
                action();
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
        }
    }

    private void EnqueueOverdue()
    {
        foreach (var key in watchdog.TakeOverdue<T>(key => entities.Cache.Find(key) is { Metadata.DeletionTimestamp: null }))
            Enqueue(key);
    }

    private void EnqueueAll(TimeSpan period)
    {
        foreach (var entity in entities.Cache.ListAll())
            Enqueue(ObjectKey.Of(entity), period * Random.Shared.NextDouble());
    }
}
