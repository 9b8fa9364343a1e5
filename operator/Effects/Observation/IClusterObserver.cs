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
    Task<ClusterObservation?> ObserveAsync(RaftCluster cluster, CancellationToken cancellationToken);

    /// <summary>
    /// Observes the cluster by reading its objects directly from the API server. Throws if the API server is unreachable, whereas
    /// unreachable members are reported in the result.
    /// </summary>
    Task<ClusterObservation> ObserveLiveAsync(RaftCluster cluster, CancellationToken cancellationToken);

    /// <summary>
    /// Whether the caches lag behind the operator's own writes. If so, the pending watch event will trigger a reconciliation.
    /// </summary>
    bool IsOutdated(RaftCluster cluster);

    /// <summary>Whether member state changes trigger a reconciliation. If not, the operator has to poll the members.</summary>
    bool IsWatched(RaftCluster cluster);

    /// <summary>Discards all in-memory state for a deleted cluster.</summary>
    void Forget(RaftCluster cluster);
}
