// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Backups;

/// <summary>Reads custom resources from the caches. If backups are disabled, it finds no stores, backups or schedules.</summary>
internal sealed class BackupCaches(IEnumerable<IInformer> informers)
{
    public ClusterBackups OfCluster(ObjectKey cluster) =>
        new(List<RaftBackup>(cluster), List<RaftBackupSchedule>(cluster)) { Stores = ListNamespace<RaftBackupStore>(cluster.Namespace) };

    /// <inheritdoc cref="Planning.Backups.Stores.BackupStoreView.NewClusters"/>
    public IReadOnlyList<RaftCluster> ListNewClusters(ObjectKey store) =>
    [
        .. ListNamespace<RaftBackupSchedule>(store.Namespace).Where(schedule => StoreReferences.Of(schedule).Contains(store.Name))
            .Select(schedule => schedule.Spec.ClusterRef.Name).Distinct()
            .Select(name => Find<RaftCluster>(store.Namespace, name)).OfType<RaftCluster>()
            .Where(EarlierBackupsRule.Concerns),
    ];

    public IReadOnlyList<T> ListNamespace<T>(string @namespace)
        where T : IKubernetesObject<V1ObjectMeta> => [.. CacheOf<T>()?.ListNamespace(@namespace) ?? []];

    public T? Find<T>(string @namespace, string? name)
        where T : class, IKubernetesObject<V1ObjectMeta> => name is null ? null : CacheOf<T>()?.Find(new ObjectKey(@namespace, name));

    private List<T> List<T>(ObjectKey cluster)
        where T : IKubernetesObject<V1ObjectMeta> => [.. CacheOf<T>()?.List(cluster) ?? []];

    private ObjectCache<T>? CacheOf<T>()
        where T : IKubernetesObject<V1ObjectMeta> => informers.OfType<Informer<T>>().FirstOrDefault()?.Cache;
}
