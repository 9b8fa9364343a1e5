// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using KubeOps.Abstractions.Reconciliation.Finalizer;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Planning.Backups.Full;

namespace Raft.Operator.Host.Backups;

internal sealed class RaftBackupController(BackupObserver observer, BackupReconciler reconciler)
    : IEntityController<RaftBackup>, IEntityFinalizer<RaftBackup>
{
    public Task<ReconciliationResult<RaftBackup>> ReconcileAsync(RaftBackup entity, CancellationToken cancellationToken) =>
        reconciler.RunAsync(entity, async leading => BackupPlanner.Plan(await observer.ObserveAsync(entity, leading)), cancellationToken);

    /// <summary>The planner also handles the deletion; see <see cref="FinalizerRule"/>.</summary>
    public Task<ReconciliationResult<RaftBackup>> FinalizeAsync(RaftBackup entity, CancellationToken cancellationToken) =>
        ReconcileAsync(entity, cancellationToken);

    public Task<ReconciliationResult<RaftBackup>> DeletedAsync(RaftBackup entity, CancellationToken cancellationToken) =>
        reconciler.ForgetAsync(entity);
}
