// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using k8s;
using k8s.Models;

namespace Raft.Operator.Extensions.Caching;

/// <summary>
/// Tracks the operator's own writes until the caches reflect them. Otherwise, the operator could plan from stale state and repeat a step.
/// </summary>
internal sealed class Expectations(IEnumerable<IInformer> informers, CacheMetrics metrics, Recoveries recoveries, TimeProvider time)
{
    /// <summary>How long to wait for the watch to report a write before relisting the objects.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Like <see cref="Timeout"/>, but for a change that may already be old.</summary>
    private static readonly TimeSpan MissedTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<Type, IInformer> _informers = informers.ToDictionary(informer => informer.ObjectType);
    private readonly ConcurrentDictionary<ObjectKey, ImmutableList<Expectation>> _pending = new();

    private sealed record Expectation(IInformer Informer, string Name, long Since, TimeSpan Timeout, Func<IInformer, bool> HasBeenSeen)
    {
        // A list request that started after the write also fulfills the expectation, even if it returned a later version of the object.
        public bool IsFulfilled => Informer.ListedAt > Since || HasBeenSeen(Informer);
    }

    /// <summary>Records an expectation for a write, given the object that the API server returned.</summary>
    /// <param name="writer">The owner whose reconciliation has written the object, if that is another one.</param>
    public void AddWritten(ObjectKey owner, IKubernetesObject<V1ObjectMeta> written, ObjectKey? writer = null)
    {
        var (name, version) = (written.Metadata.Name, written.Metadata.ResourceVersion);
        Add(writer ?? owner, written.GetType(), name, Timeout, informer => informer.HasSeen(owner, name, version));
    }

    /// <summary>Records an expectation for a deletion.</summary>
    public void AddDeleted<T>(ObjectKey owner, string name, string uid)
        where T : IKubernetesObject<V1ObjectMeta> =>
        Add(owner, typeof(T), name, Timeout, informer => informer.HasSeenDeletion(owner, name, uid));

    /// <summary>Records an expectation for an object that differs between the API server and the cache.</summary>
    public void AddMissed<T>(ObjectKey owner, string name, Func<bool> hasArrived) =>
        Add(owner, typeof(T), name, MissedTimeout, _ => hasArrived());

    /// <summary>Waits until the caches reflect all writes to the owner's objects. Returns false if the timeout expires first.</summary>
    public async Task<bool> WaitAsync(ObjectKey owner, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (_pending.TryGetValue(owner, out var pending) && !pending.TrueForAll(expectation => expectation.IsFulfilled))
        {
            if (time.GetElapsedTime(started) >= timeout)
                return false;
            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Returns whether the caches reflect all writes to the owner's objects. Relists if an expectation has timed out.</summary>
    public async Task<bool> AreFulfilledAsync(ObjectKey owner, CancellationToken cancellationToken)
    {
        if (!_pending.TryGetValue(owner, out var pending))
            return true;
        var remaining = pending.RemoveAll(expectation => expectation.IsFulfilled);
        foreach (var expired in remaining.Where(expectation => time.GetElapsedTime(expectation.Since) >= expectation.Timeout))
        {
            if (!expired.IsFulfilled) // by the reload for another expectation
            {
                metrics.ExpectationExpired(expired.Informer.ObjectType.Name);
                recoveries.MissedEvent(expired.Informer.ObjectType, owner with { Name = expired.Name });
                await expired.Informer.RefreshAsync(cancellationToken).ConfigureAwait(false);
            }

            remaining = remaining.Remove(expired);
        }

        // Reconciliations of the same owner never overlap, so no expectation can have been added in the meantime.
        if (remaining.IsEmpty)
            _pending.TryRemove(owner, out _);
        else
            _pending[owner] = remaining;
        return remaining.IsEmpty;
    }

    /// <summary>Discards a deleted owner's expectations.</summary>
    public void Forget(ObjectKey owner) => _pending.TryRemove(owner, out _);

    private void Add(ObjectKey owner, Type type, string name, TimeSpan timeout, Func<IInformer, bool> hasBeenSeen)
    {
        if (!_informers.TryGetValue(type, out var informer))
            return;
        var expectation = new Expectation(informer, name, time.GetTimestamp(), timeout, hasBeenSeen);
        _pending.AddOrUpdate(owner, [expectation], (_, pending) => pending.Add(expectation));
    }
}
