// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Effects.Members;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Observes a cluster from the caches or from the API server, and owns its connections between observations.</summary>
internal sealed class ClusterObserver(
    ObservationReader reader, CachedObjects cached, LiveObjects live, CacheService caches, Expectations expectations, CacheAudit audit,
    MemberClients clients, LeaderWatches leaderWatches, IEnumerable<IClusterState> states) : IClusterObserver
{
    /// <summary>How long a reconciliation waits for a watch event before yielding its worker to other clusters.</summary>
    private static readonly TimeSpan CacheTimeout = TimeSpan.FromMilliseconds(500);

    public async Task<ClusterObservation?> ObserveAsync(
        RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken)
    {
        await caches.Synchronized.WaitAsync(cancellationToken).ConfigureAwait(false);
        return await expectations.AreFulfilledAsync(ObjectKey.Of(cluster), cancellationToken).ConfigureAwait(false)
            ? await reader.ReadAsync(cluster, cached, previous, cancellationToken).ConfigureAwait(false)
            : null;
    }

    public Task<ClusterObservation> ObserveLiveAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        reader.ReadAsync(cluster, live, previous: null, cancellationToken);

    public Task<bool> WaitForCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        expectations.WaitAsync(ObjectKey.Of(cluster), CacheTimeout, cancellationToken);

    public Task<bool> AuditCachesAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        audit.RunIfDueAsync(cluster, cancellationToken);

    public bool IsWatched(RaftCluster cluster) => leaderWatches.FindConnection(ObjectKey.Of(cluster)) is not null;

    public void CloseIdleConnections(RaftCluster cluster) =>
        clients.Close(ObjectKey.Of(cluster), keep: leaderWatches.FindConnection(ObjectKey.Of(cluster)));

    public void Forget(RaftCluster cluster)
    {
        leaderWatches.Stop(ObjectKey.Of(cluster));
        clients.Close(ObjectKey.Of(cluster));
        expectations.Forget(ObjectKey.Of(cluster));
        foreach (var state in states)
            state.Forget(cluster);
    }
}
