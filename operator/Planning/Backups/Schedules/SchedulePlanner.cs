// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Decides the next step for a RaftBackupSchedule.</summary>
internal static class SchedulePlanner
{
    /// <summary>The precision of the verification interval and of the pauses between extra backups.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private static readonly JobSequence<ScheduleView, RaftBackupScheduleStatus> Sequence = new(new RetentionRule());

    /// <summary>The first rule that returns a plan wins. Due backups come first, so that no failing step can delay them.</summary>
    public static BackupPlan<RaftBackupScheduleStatus> Plan(ScheduleView view)
    {
        var plan = DueBackupRule.Decide(view)
            ?? ExpiredBackupRule.Decide(view)
            ?? ExtraBackupRule.Decide(view)
            ?? PeriodicVerifyRule.Decide(view)
            ?? Sequence.Decide(view)
            ?? SuspectStoreRule.Decide(view)
            ?? ArchiverRule.Decide(view)
            ?? view.Status.ToPlan();
        plan = ScheduleReport.Complete(view, plan);
        var nextReport = plan.Status.Archive?.ObservedAt + ArchiveReport.Interval;
        return plan.RequeueAtEarliest(view.Now, view.Now + CheckInterval, plan.Status.NextAt, nextReport, Sequence.NextCheck(view));
    }
}
