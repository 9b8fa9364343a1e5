// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Host.Backups;

/// <summary>Reconciles a resource when another object that its planner reads has changed.</summary>
internal sealed class BackupTriggers(IServiceProvider services)
{
    private readonly Informer<RaftCluster> _clusters = services.GetRequiredService<Informer<RaftCluster>>();
    private readonly Informer<RaftBackup> _backups = services.GetRequiredService<Informer<RaftBackup>>();
    private readonly Informer<RaftBackupStore> _stores = services.GetRequiredService<Informer<RaftBackupStore>>();
    private readonly Informer<RaftBackupSchedule> _schedules = services.GetRequiredService<Informer<RaftBackupSchedule>>();
    private readonly Informer<RaftRollback> _rollbacks = services.GetRequiredService<Informer<RaftRollback>>();

    private readonly Dictionary<string, Action<ObjectKey>> _enqueue = new()
    {
        [RaftCluster.KindName] = services.GetRequiredService<EntityTriggers<RaftCluster>>().OnChanged,
        [RaftBackupStore.KindName] = services.GetRequiredService<EntityTriggers<RaftBackupStore>>().OnChanged,
        [RaftBackup.KindName] = services.GetRequiredService<EntityTriggers<RaftBackup>>().OnChanged,
        [RaftBackupSchedule.KindName] = services.GetRequiredService<EntityTriggers<RaftBackupSchedule>>().OnChanged,
        [RaftRollback.KindName] = services.GetRequiredService<EntityTriggers<RaftRollback>>().OnChanged,
    };

    public void Subscribe()
    {
        services.GetRequiredService<Informer<V1Job>>().Changed += OnWorkloadChanged;
        services.GetRequiredService<Informer<V1Deployment>>().Changed += OnWorkloadChanged;
        services.GetRequiredService<Informer<AgentPod>>().Changed += OnWorkloadChanged;
        _clusters.Changed += OnClusterChanged;
        _stores.Changed += OnStoreChanged;
        // These two caches are grouped by cluster, so their events name the cluster.
        _schedules.Changed += _enqueue[RaftCluster.KindName];
        _schedules.Changed += AskStores;
        _backups.Changed += _enqueue[RaftCluster.KindName];
        _backups.Changed += cluster => Enqueue(_schedules.Cache.List(cluster));
        _backups.Changed += cluster => Enqueue(_stores.Cache.ListNamespace(cluster.Namespace));
    }

    private static bool IsPending(RaftRollback rollback) => rollback.Status.Phase is null or BackupPhases.Pending;

    private void OnWorkloadChanged(ObjectKey owner)
    {
        if (owner.Name.Split('/') is [var kind, var name] && _enqueue.TryGetValue(kind, out var enqueue))
            enqueue(owner with { Name = name });
    }

    private void OnClusterChanged(ObjectKey cluster)
    {
        Enqueue(_schedules.Cache.List(cluster));
        Enqueue(_backups.Cache.List(cluster).Where(backup => backup.FinishedAt() is null));
        Enqueue(_rollbacks.Cache.List(cluster).Where(IsPending));
        AskStores(cluster);
    }

    /// <summary>A new cluster waits until the stores of its schedules have looked for earlier backups.</summary>
    private void AskStores(ObjectKey cluster)
    {
        if (!IsNew(cluster))
            return;
        foreach (var store in _schedules.Cache.List(cluster).SelectMany(StoreReferences.Of))
            _enqueue[RaftBackupStore.KindName](cluster with { Name = store });
    }

    private bool IsNew(ObjectKey cluster) => _clusters.Cache.Find(cluster) is { } found && EarlierBackupsRule.Concerns(found);

    private void OnStoreChanged(ObjectKey store)
    {
        foreach (var stored in _stores.Cache.Find(store)?.Status.Clusters ?? [])
            _enqueue[RaftCluster.KindName](store with { Name = stored.Name });
        foreach (var cluster in _schedules.Cache.Owners.Where(owner => owner.Namespace == store.Namespace && IsNew(owner)))
            _enqueue[RaftCluster.KindName](cluster);
        Enqueue(_rollbacks.Cache.ListNamespace(store.Namespace).Where(IsPending));
        Enqueue(_schedules.Cache.ListNamespace(store.Namespace).Where(schedule => StoreReferences.Of(schedule).Contains(store.Name)));
        Enqueue(_backups.Cache.ListNamespace(store.Namespace).Where(backup => StoreReferences.Of(backup).Contains(store.Name)
            && backup.Status.Conditions?.Any(condition => condition.Reason is StoreValidator.NotFound or StoreValidator.Invalid) == true));
    }

    private void Enqueue(IEnumerable<IKubernetesObject<V1ObjectMeta>> resources)
    {
        foreach (var resource in resources)
            _enqueue[resource.Kind](ObjectKey.Of(resource));
    }
}
