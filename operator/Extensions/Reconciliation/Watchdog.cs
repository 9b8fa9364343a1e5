// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Reconciliation;
using Raft.Client;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>
/// Runs reconciliations, and keeps its own record of when each is due, so that progress does not depend on one entry of the queue. It finds
/// those that have not started, and cancels those that do not end.
/// </summary>
internal sealed class Watchdog(Leadership leadership, OperatorSettings settings, Recoveries recoveries, TimeProvider time)
{
    /// <summary>How late a reconciliation may start while a worker is free.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(15);

    public static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Type Type, ObjectKey Key), Entry> _entries = [];

    /// <summary>
    /// When the queue of each type last had a reason to wait: all workers were busy, it was behind, or another replica held the lease.
    /// </summary>
    private readonly Dictionary<Type, DateTimeOffset> _blockedAt = [];

    /// <summary>Names a reconciliation that ignores its cancellation. Only a restart can end it.</summary>
    public string? Problem
    {
        get
        {
            lock (_lock)
            {
                return _entries.Where(one => time.GetUtcNow() > one.Value.Deadline + DurationMax)
                    .Select(one => $"the reconciliation of {one.Key.Type.Name} {one.Key.Key} hangs").FirstOrDefault();
            }
        }
    }

    /// <inheritdoc cref="Leadership.RunAsync"/>
    public async Task<ReconciliationResult<T>> RunAsync<T>(
        T entity, Func<T, CancellationToken, Task<ReconciliationResult<T>>> reconcile, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        using var deadline = new CancellationTokenSource(DurationMax, time);
        using var combined = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var running = Update(entity, entry =>
        {
            // Workers are also busy outside a controller, for example while KubeOps reads the entity. Only a late start shows that.
            if (time.GetUtcNow() - Earlier(entry.DueAt, entry.ChangedAt) > DelayMax / 3)
                _blockedAt[typeof(T)] = time.GetUtcNow();
            (entry.DueAt, entry.ChangedAt, entry.Version, entry.Recoveries) = (null, null, entity.ResourceVersion(), 0);
            (entry.Running, entry.Deadline) = (deadline, time.GetUtcNow() + DurationMax);
        });
        ReconciliationResult<T> result;
        try
        {
            result = await leadership.RunAsync(entity, reconcile, combined.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            recoveries.Deadline(typeof(T), ObjectKey.Of(entity));
            result = ReconciliationResult<T>.Failure(entity, "the reconciliation exceeded its time limit", error, TimeSpan.FromSeconds(1));
        }
        finally
        {
            lock (_lock)
            {
                // Waiting for a long reconciliation does not count as a delay of the queue.
                var now = time.GetUtcNow();
                (running.DueAt, running.ChangedAt) = (running.DueAt < now ? now : running.DueAt, running.ChangedAt is null ? null : now);
                (running.Running, running.Deadline) = (null, null);
            }
        }

        if (result.RequeueAfter is { } delay)
            Expect(entity, delay);
        return result;
    }

    /// <summary>Restarts the time limit of a running reconciliation, because it has made progress.</summary>
    public void Allow<T>(T entity, TimeSpan duration)
        where T : IKubernetesObject<V1ObjectMeta> => Update(entity, entry =>
    {
        entry.Running?.CancelAfter(duration);
        entry.Deadline = entry.Running is null ? null : time.GetUtcNow() + duration;
    });

    /// <summary>Records that an entity has been queued.</summary>
    public void Expect<T>(T entity, TimeSpan delay)
        where T : IKubernetesObject<V1ObjectMeta> =>
        Update(entity, entry => entry.DueAt = Earlier(entry.DueAt, time.GetUtcNow() + delay));

    /// <summary>Records a change of an entity, for which KubeOps queues it. Its reconciliation can start before the cache has it.</summary>
    public void ExpectChange<T>(T entity)
        where T : IKubernetesObject<V1ObjectMeta> =>
        Update(entity, entry => entry.ChangedAt = entry.Version == entity.ResourceVersion() ? null : entry.ChangedAt ?? time.GetUtcNow());

    /// <summary>
    /// Returns the entities whose reconciliations should have started, and forgets the deleted ones. Call this every few seconds.
    /// </summary>
    /// <param name="isReconciled">Whether an entity exists, and is not being deleted.</param>
    public List<ObjectKey> TakeOverdue<T>(Func<ObjectKey, bool> isReconciled)
    {
        var now = time.GetUtcNow();
        List<ObjectKey> overdue = [];
        lock (_lock)
        {
            var entries = _entries.Where(one => one.Key.Type == typeof(T)).ToList();
            var running = entries.Count(one => one.Value.Running is not null);
            if (!leadership.IsHeld || running >= settings.ParallelReconciliation.MaxParallelReconciliations)
                _blockedAt[typeof(T)] = now;
            if (now < _blockedAt.GetValueOrDefault(typeof(T)) + DelayMax)
                return [];

            foreach (var (id, entry) in entries.Where(one => one.Value.Running is null))
            {
                // KubeOps does not merge duplicates, so each further recovery of the same entry waits twice as long.
                var delay = new ExponentialBackoff(DelayMax, 32 * DelayMax).GetDelay(entry.Recoveries);
                if (!(now >= Earlier(entry.DueAt, entry.ChangedAt) + delay))
                    continue;
                (entry.DueAt, entry.ChangedAt, entry.Recoveries) = (null, null, entry.Recoveries + 1);
                overdue.Add(id.Key);
            }
        }

        foreach (var deleted in overdue.FindAll(key => !isReconciled(key)))
        {
            overdue.Remove(deleted);
            lock (_lock)
                _entries.Remove((typeof(T), deleted));
        }

        overdue.ForEach(key => recoveries.LostEntry(typeof(T), key));
        return overdue;
    }

    private static DateTimeOffset? Earlier(DateTimeOffset? one, DateTimeOffset? other) => one < other ? one : other ?? one;

    private Entry Update<T>(T entity, Action<Entry> change)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        lock (_lock)
        {
            var id = (typeof(T), ObjectKey.Of(entity));
            var entry = _entries.TryGetValue(id, out var known) ? known : _entries[id] = new();
            change(entry);
            return entry;
        }
    }

    private sealed class Entry
    {
        public DateTimeOffset? DueAt { get; set; }

        /// <summary>When the cache received a version of the entity other than <see cref="Version"/>.</summary>
        public DateTimeOffset? ChangedAt { get; set; }

        /// <summary>The resource version with which the last reconciliation started.</summary>
        public string? Version { get; set; }

        /// <summary>How often the entity has been found overdue since its last reconciliation started.</summary>
        public int Recoveries { get; set; }

        public CancellationTokenSource? Running { get; set; }

        public DateTimeOffset? Deadline { get; set; }
    }
}
