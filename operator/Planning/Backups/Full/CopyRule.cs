// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Copies a completed backup to additional stores. A failing store does not block the others.</summary>
internal sealed class CopyRule() : JobRule<BackupView, RaftBackupStatus>(Name)
{
    public const string Name = "copy";

    /// <summary>Reports a conflict if the two stores need different service accounts, because a single pod accesses both.</summary>
    public static AgentProblem? FindIdentityConflict(BackupView view, string destination) =>
        (view.FindStore(view.StoreName)?.Spec, view.FindStore(destination)?.Spec) is ({ } source, { } target)
        && AgentMounts.UsesCloudIdentity(source) && AgentMounts.UsesCloudIdentity(target)
        && source.ServiceAccountName != target.ServiceAccountName
            ? new AgentProblem("InvalidSpec", "both stores use a cloud identity, so they need the same serviceAccountName")
            : null;

    public override IEnumerable<DueJob> FindDue(BackupView view)
    {
        if (!view.Backup.IsUsable() || view.FindStore(view.StoreName) is not { } store || view.Location is not { } location)
            yield break;
        foreach (var missing in view.CopyStoreNames.Except(view.Status.CopiedTo ?? []))
        {
            if (view.FindStore(missing) is not { } destination || FindIdentityConflict(view, missing) is not null)
                continue;
            var task = new CopyTask(AgentMounts.Store(store), location, AgentMounts.Store(destination));
            yield return new DueJob(missing, Trigger: null, name => view.Workload(name, store, task) with { Destination = destination });
        }
    }

    public override BackupPlan<RaftBackupStatus> OnSucceeded(
        BackupView view, RaftBackupStatus status, ActiveJobStatus job, AgentResult result) =>
        (status with { CopiedTo = [.. status.CopiedTo ?? [], job.Store] }).ToPlan().WithEvent("BackupCopied", $"copied to {job.Store}");

    public override BackupPlan<RaftBackupStatus> OnFailed(BackupView view, RaftBackupStatus status, FailedJobStatus failure) =>
        status.ToPlan().WithWarning("CopyFailed", $"failed to copy to {failure.Store}: {failure.Message}");
}
