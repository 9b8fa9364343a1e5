// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Deletes a RaftBackup after <c>ttlSecondsAfterFinished</c>, but lets a running verification or copy finish first.</summary>
internal static class TimeToLiveRule
{
    public static DateTime? ExpiresAt(BackupView view) =>
        view.Spec.TtlSecondsAfterFinished is { } seconds ? view.Backup.FinishedAt()?.AddSeconds(seconds) : null;

    public static BackupPlan<RaftBackupStatus>? Decide(BackupView view) =>
        !view.IsDeleting && view.Status.Jobs?.Active is null && ExpiresAt(view) <= view.Now
            ? view.Execute(new BackupStep.DeleteBackup(view.Backup.Name(), view.Backup.Uid()))
            : null;
}
