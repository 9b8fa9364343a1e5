// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Planning.Backups.Schedules;

namespace Raft.Operator.Host.Backups;

internal sealed class RaftBackupScheduleController(BackupObserver observer, BackupReconciler reconciler)
    : IEntityController<RaftBackupSchedule>
{
    public Task<ReconciliationResult<RaftBackupSchedule>> ReconcileAsync(RaftBackupSchedule entity, CancellationToken cancellationToken) =>
        reconciler.RunAsync(entity, async leading => SchedulePlanner.Plan(await observer.ObserveAsync(entity, leading)), cancellationToken);

    public Task<ReconciliationResult<RaftBackupSchedule>> DeletedAsync(RaftBackupSchedule entity, CancellationToken cancellationToken) =>
        reconciler.ForgetAsync(entity);
}
