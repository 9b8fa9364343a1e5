// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Decides the next step for a RaftBackupSchedule.</summary>
internal static class SchedulePlanner
{
    /// <summary>The interval between periodic checks. It determines how promptly verifications and extra backups start.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    private static readonly JobSequence<ScheduleView, RaftBackupScheduleStatus> Sequence = new(new RetentionRule());

    /// <summary>Archiving, backups and retention each contribute a step, so that a rejected step does not block the other two.</summary>
    public static BackupPlan<RaftBackupScheduleStatus> Plan(ScheduleView view)
    {
        var archiving = ArchiverRule.Decide(view);
        var backups = DueBackupRule.Decide(view) ?? ExtraBackupRule.Decide(view) ?? PeriodicVerifyRule.Decide(view);
        var retention = ExpiredBackupRule.Decide(view) ?? Sequence.Decide(view) ?? SuspectStoreRule.Decide(view) ?? view.Status.ToPlan();
        BackupStep?[] steps = [archiving, backups, .. retention.Steps];

        var plan = ScheduleReport.Complete(view, retention with { Steps = [.. steps.OfType<BackupStep>()] });
        var nextReport = plan.Status.Archive?.ObservedAt + ArchiveReport.Interval;
        return plan.RequeueAtEarliest(view.Now, view.Now + CheckInterval, plan.Status.NextAt, nextReport, Sequence.NextCheck(view));
    }
}
