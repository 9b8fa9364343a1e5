// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>Compares the caches with the API server while a cluster waits, because they may have missed the awaited event.</summary>
internal sealed class CacheAudit(CachedObjects cached, LiveObjects live, Expectations expectations, TimeProvider time) : IClusterState
{
    /// <summary>Counting reconciliations limits the additional requests to a fixed share, also when the operator is overloaded.</summary>
    private const int WaitsPerAudit = 8;

    /// <summary>Events can cause many reconciliations in a moment.</summary>
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<ObjectKey, (int Waits, DateTimeOffset Since)> _waiting = new();

    /// <summary>
    /// Records a reconciliation that has ended without a step, and at intervals reads the cluster's objects. Returns false if a cache
    /// differs. The next observation then waits until the cache has caught up, or has been reloaded.
    /// </summary>
    public async Task<bool> RunIfDueAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        var (key, now, names) = (ObjectKey.Of(cluster), time.GetUtcNow(), ClusterNames.Of(cluster));
        var (waits, since) = _waiting.AddOrUpdate(key, (1, now), (_, before) => (before.Waits + 1, before.Since));
        if (waits < WaitsPerAudit || now - since < IntervalMin)
            return true;

        Forget(cluster);
        var ordinals = Enumerable.Range(0, cluster.Spec.Replicas).Union((cluster.Status.Members ?? []).Select(member => member.Ordinal));
        var results = await Task.WhenAll(ordinals
            .SelectMany(ordinal => new[]
            {
                IsCurrentAsync<V1Pod>(names.Pod(ordinal)), IsCurrentAsync<V1PersistentVolumeClaim>(names.Claim(ordinal)),
            })
            .Append(IsCurrentAsync<V1StatefulSet>(names.StatefulSet))).ConfigureAwait(false);
        return !results.Contains(false);

        async Task<bool> IsCurrentAsync<T>(string name)
            where T : IKubernetesObject<V1ObjectMeta>
        {
            var before = cached.GetVersion<T>(names, name);
            var found = await live.GetAsync<T>(names, name, cancellationToken).ConfigureAwait(false);
            if (before == (found?.GetLabel(Labels.Cluster) == names.Cluster ? found.ResourceVersion() : null))
                return true;

            expectations.AddMissed<T>(key, name, () => cached.GetVersion<T>(names, name) != before);
            return false;
        }
    }

    public void Forget(RaftCluster cluster) => _waiting.TryRemove(ObjectKey.Of(cluster), out _);
}
