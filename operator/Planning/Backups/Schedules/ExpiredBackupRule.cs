// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>
/// Deletes RaftBackups whose objects have been removed by retention. Also deletes failed RaftBackups, except the most recent ones.
/// </summary>
internal static class ExpiredBackupRule
{
    private const int FailedBackupsMax = 3;

    public static BackupPlan<RaftBackupScheduleStatus>? Decide(ScheduleView view)
    {
        var expired = view.Created.FirstOrDefault(backup => view.Status.Expired?.Contains(backup.Name()) == true)
            ?? view.Created.Where(backup => backup.Status.FailedAt is not null).SkipLast(FailedBackupsMax).FirstOrDefault();
        if (expired is not null)
            return view.Execute(new BackupStep.DeleteBackup(expired.Name(), expired.Uid()));
        return view.Status.Expired is null ? null : new(view.Status with { Expired = null });
    }
}
