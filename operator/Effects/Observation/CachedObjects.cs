// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Observation;

/// <summary>
/// Reads objects from the caches, which hold only objects with the cluster label. A cache miss falls back to the API server, because the
/// object may exist without that label.
/// </summary>
internal sealed class CachedObjects(IEnumerable<IInformer> informers, LiveObjects live) : IObjectReader
{
    private readonly Dictionary<Type, IInformer> _informers = informers.ToDictionary(informer => informer.ObjectType);

    public Task<IEnumerable<T>> ListAsync<T>(ClusterNames names, Func<int, string> getName, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> => Task.FromResult(CacheOf<T>().List(new ObjectKey(names.Namespace, names.Cluster)));

    public async Task<T?> GetAsync<T>(ClusterNames names, string name, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta> => CacheOf<T>().Get(new ObjectKey(names.Namespace, names.Cluster), name)
        ?? await live.GetAsync<T>(names, name, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="ObjectCache{T}.GetVersion"/>
    public string? GetVersion<T>(ClusterNames names, string name)
        where T : IKubernetesObject<V1ObjectMeta> => CacheOf<T>().GetVersion(new ObjectKey(names.Namespace, names.Cluster), name);

    private ObjectCache<T> CacheOf<T>()
        where T : IKubernetesObject<V1ObjectMeta> => ((Informer<T>)_informers[typeof(T)]).Cache;
}
