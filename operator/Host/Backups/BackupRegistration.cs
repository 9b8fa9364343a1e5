// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Extensions;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Full;

namespace Raft.Operator.Host.Backups;

internal static class BackupRegistration
{
    /// <summary>Registers the controllers and caches for stores, backups, schedules, rollbacks and agent workloads.</summary>
    public static void AddBackups(this IOperatorBuilder builder)
    {
        builder.Services
            .AddSingleton<BackupObserver>()
            .AddSingleton<BackupExecutor>()
            .AddSingleton<BackupReconciler>()
            .AddSingleton<BackupTriggers>();
        var agents = new ObjectScope(builder.Settings.Namespace, AgentNames.WorkloadLabel);
        builder
            .AddController<RaftBackupStoreController, RaftBackupStore>()
            .AddController<RaftBackupController, RaftBackup>()
            .AddController<RaftBackupScheduleController, RaftBackupSchedule>()
            .AddController<RaftRollbackController, RaftRollback>()
            .AddFinalizer<RaftBackupController, RaftBackup>(FinalizerRule.Finalizer)
            .AddEntityCache<RaftBackupStore>()
            .AddEntityCache<RaftBackup>(groupBy: backup => backup.Spec.ClusterRef.Name)
            .AddEntityCache<RaftBackupSchedule>(groupBy: schedule => schedule.Spec.ClusterRef.Name)
            .AddEntityCache<RaftRollback>(groupBy: rollback => rollback.Spec.ClusterRef.Name)
            .AddInformer<V1Job>(agents, GetOwner, trim: job => job.Spec = null!)
            .AddInformer<V1Deployment>(agents, GetOwner, trim: deployment => deployment.Spec = null!)
            .AddInformer<AgentPod>(agents, GetOwner);
    }

    private static string? GetOwner(IKubernetesObject<V1ObjectMeta> workload) => workload.GetAnnotation(AgentNames.OwnerAnnotation);
}
