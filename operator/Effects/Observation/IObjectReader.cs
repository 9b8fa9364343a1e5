// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the Kubernetes objects of a cluster.</summary>
internal interface IObjectReader
{
    /// <summary>Returns the cluster's pods or PVCs.</summary>
    /// <param name="getName">Returns the object name for an ordinal.</param>
    Task<IEnumerable<T>> ListAsync<T>(ClusterNames names, Func<int, string> getName, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>;

    /// <summary>Returns the named object, or null if it does not exist. The cluster does not necessarily own it.</summary>
    Task<T?> GetAsync<T>(ClusterNames names, string name, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>;
}
