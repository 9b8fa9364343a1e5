// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Removes the objects of a deleted RaftBackup from all of its stores, including those of an incomplete upload.</summary>
internal sealed class DeletionRule() : JobRule<BackupView, RaftBackupStatus>("delete")
{
    /// <summary>The copy of a RaftBackup in another namespace does not own the objects.</summary>
    public static IEnumerable<string> FindRemainingStores(BackupView view) =>
        view.Location?.Cluster.Namespace != view.Backup.Metadata.NamespaceProperty || view.Spec.DeletionPolicy != RaftBackupSpec.Delete
            ? []
            : StoreReferences.Of(view.Backup).Except(view.Status.DeletedFrom ?? []);

    public override IEnumerable<DueJob> FindDue(BackupView view) =>
        from remaining in FindRemainingStores(view)
        let store = view.FindStore(remaining)
        where store is not null
        let task = new DeleteTask(AgentMounts.Store(store), view.Location!)
        select new DueJob(remaining, Trigger: null, name => view.Workload(name, store, task));

    public override BackupPlan<RaftBackupStatus> OnSucceeded(
        BackupView view, RaftBackupStatus status, ActiveJobStatus job, AgentResult result) =>
        new(status with { DeletedFrom = [.. status.DeletedFrom ?? [], job.Store] });

    public override BackupPlan<RaftBackupStatus> OnFailed(BackupView view, RaftBackupStatus status, FailedJobStatus failure) =>
        status.ToPlan().WithWarning("DeletionFailed", $"failed to delete the objects from {failure.Store}: {failure.Message}");
}
