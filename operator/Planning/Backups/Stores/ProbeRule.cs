// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Stores;

/// <summary>Probes a store when its spec changes, on request, and daily.</summary>
internal sealed class ProbeRule() : JobRule<BackupStoreView, RaftBackupStoreStatus>(Name)
{
    public const string Name = "probe";

    public static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    public override TimeSpan RetryDelayMax => TimeSpan.FromMinutes(5);

    public override IEnumerable<DueJob> FindDue(BackupStoreView view)
    {
        var isCurrent = view.Status.ProbeTrigger == view.Trigger && view.Now < view.Status.ProbedAt + Interval;
        if (isCurrent || view.FindStore(view.Owner.Name()) is not { } store)
            yield break;
        var task = new ProbeTask(AgentMounts.Store(store), store.Namespace());
        yield return new DueJob(store.Name(), view.Trigger, name => new AgentWorkload(store, name, task) { Store = store });
    }

    public override bool IsObsolete(BackupStoreView view, ActiveJobStatus job) => job.Trigger != view.Trigger;

    public override BackupPlan<RaftBackupStoreStatus> OnSucceeded(
        BackupStoreView view, RaftBackupStoreStatus status, ActiveJobStatus job, AgentResult result) =>
        new(status with { ProbedAt = view.Now, ProbeTrigger = job.Trigger });

    public override BackupPlan<RaftBackupStoreStatus> OnFailed(
        BackupStoreView view, RaftBackupStoreStatus status, FailedJobStatus failure) =>
        (status with { ProbeTrigger = null }).ToPlan().WithWarning("ProbeFailed", $"{failure.Reason}: {failure.Message}");
}
