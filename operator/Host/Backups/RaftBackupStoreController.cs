// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using Raft.Operator.Api;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Planning.Backups.Stores;

namespace Raft.Operator.Host.Backups;

internal sealed class RaftBackupStoreController(BackupObserver observer, BackupReconciler reconciler)
    : IEntityController<RaftBackupStore>
{
    public Task<ReconciliationResult<RaftBackupStore>> ReconcileAsync(RaftBackupStore entity, CancellationToken cancellationToken) =>
        reconciler.RunAsync(entity, async leading => StorePlanner.Plan(await observer.ObserveAsync(entity, leading)), cancellationToken);

    public Task<ReconciliationResult<RaftBackupStore>> DeletedAsync(RaftBackupStore entity, CancellationToken cancellationToken) =>
        reconciler.ForgetAsync(entity);
}
