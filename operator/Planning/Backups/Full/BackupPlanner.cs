// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Decides the next step for a RaftBackup. The first rule that returns a plan wins.</summary>
internal static class BackupPlanner
{
    /// <summary>
    /// The Jobs for a backup that is not being deleted. Verification precedes the copies, so that a damaged backup is not distributed.
    /// </summary>
    private static readonly JobSequence<BackupView, RaftBackupStatus> Regular = new(new UploadRule(), new VerifyRule(), new CopyRule());

    /// <summary>
    /// The Jobs for a backup that is being deleted. The sequence has no upload rule, so switching to it cancels a running upload.
    /// </summary>
    private static readonly JobSequence<BackupView, RaftBackupStatus> Deletion = new(new DeletionRule());

    public static BackupPlan<RaftBackupStatus> Plan(BackupView view)
    {
        var jobs = view.IsDeleting ? Deletion : Regular;
        var plan = ResultRule.Restore(view)
            ?? FinalizerRule.Decide(view)
            ?? jobs.Decide(view)
            ?? SuspectStoreRule.Decide(view)
            ?? TimeToLiveRule.Decide(view)
            ?? view.Status.ToPlan();
        if (plan.Steps is [] && ResultRule.Record(view) is { } record)
            plan = plan with { Steps = [record] };

        return (plan with { Status = BackupReport.Create(view, plan.Status) })
            .RequeueAtEarliest(view.Now, jobs.NextCheck(view), TimeToLiveRule.ExpiresAt(view), FinalizerRule.GiveUpAt(view));
    }
}
