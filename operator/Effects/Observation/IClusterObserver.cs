// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

internal interface IClusterObserver
{
    /// <summary>
    /// Reads a cluster's Kubernetes objects from the caches and queries its members. Returns null if the caches do not yet reflect all of
    /// the operator's writes; the pending watch event then triggers another reconciliation.
    /// </summary>
    /// <param name="previous">
    /// The previous observation in the same reconciliation, if any. Objects that were missing in that observation are not requested from
    /// the API server again.
    /// </param>
    Task<ClusterObservation?> ObserveAsync(RaftCluster cluster, ClusterObservation? previous, CancellationToken cancellationToken);

    /// <summary>
    /// Observes the cluster by reading its objects directly from the API server. Throws if the API server is unreachable, whereas
    /// unreachable members are reported in the result.
    /// </summary>
    Task<ClusterObservation> ObserveLiveAsync(RaftCluster cluster, CancellationToken cancellationToken);

    /// <summary>Waits briefly for the caches to reflect the operator's own writes. Returns false if they still lag behind.</summary>
    Task<bool> WaitForCachesAsync(RaftCluster cluster, CancellationToken cancellationToken);

    /// <inheritdoc cref="CacheAudit.RunIfDueAsync"/>
    Task<bool> AuditCachesAsync(RaftCluster cluster, CancellationToken cancellationToken);

    /// <summary>Closes the connections to a cluster's members, except the one that carries the leader's status stream.</summary>
    void CloseIdleConnections(RaftCluster cluster);

    /// <summary>Whether changes in member state trigger a reconciliation. If not, the operator has to poll the members.</summary>
    bool IsWatched(RaftCluster cluster);

    /// <summary>Discards all in-memory state for a deleted cluster.</summary>
    void Forget(RaftCluster cluster);
}
