// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Planning.Backups.Rollbacks;

namespace Raft.Operator.Host.Backups;

internal sealed class RaftRollbackController(BackupObserver observer, BackupReconciler reconciler)
    : IEntityController<RaftRollback>
{
    public Task<ReconciliationResult<RaftRollback>> ReconcileAsync(RaftRollback entity, CancellationToken cancellationToken) =>
        reconciler.RunAsync(entity, async leading => RollbackPlanner.Plan(await observer.ObserveAsync(entity, leading)), cancellationToken);

    public Task<ReconciliationResult<RaftRollback>> DeletedAsync(RaftRollback entity, CancellationToken cancellationToken) =>
        reconciler.ForgetAsync(entity);
}
