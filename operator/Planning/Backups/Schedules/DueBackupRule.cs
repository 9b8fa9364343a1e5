// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Creates the latest backup that is due, as the CronJob controller does for Jobs.</summary>
internal static class DueBackupRule
{
    public static BackupStep? Decide(ScheduleView view)
    {
        if (view.Obstacle is not null)
            return null;
        DateTime?[] bounds =
            [view.Owner.CreationTimestamp(), view.LastScheduledAt, view.Now.AddSeconds(-view.Spec.StartingDeadlineSeconds)];
        if (view.Times!.Latest(bounds.Max()!.Value, view.Now) is not { } due)
            return null;
        return (view.Spec.ConcurrencyPolicy, view.Unfinished) switch
        {
            (RaftBackupScheduleSpec.Forbid, not null) => null,
            (RaftBackupScheduleSpec.Replace, { } running) => new BackupStep.DeleteBackup(running.Name(), running.Uid()),
            // Wait while a backup is pending. Otherwise, backups would accumulate during an outage and then all start at once.
            _ when view.Current.Any(backup => backup.Status.Phase == BackupPhases.Pending) => null,
            _ => new BackupStep.CreateBackup(BackupBuilder.Due(view, due)),
        };
    }
}
