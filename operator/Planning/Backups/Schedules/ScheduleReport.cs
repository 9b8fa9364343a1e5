// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Derives the status of a RaftBackupSchedule and the events for its changes.</summary>
internal static class ScheduleReport
{
    public static BackupPlan<RaftBackupScheduleStatus> Complete(ScheduleView view, BackupPlan<RaftBackupScheduleStatus> plan)
    {
        var status = ArchiveReport.Update(view, plan.Status) with
        {
            ClusterId = view.ClusterId,
            LastScheduledAt = view.LastScheduledAt,
            NextAt = view.Spec.Suspend || view.IsParked ? null : view.Times?.Next(view.Now),
            IntervalSeconds = (long?)view.Times?.LongestInterval(view.Now).TotalSeconds,
            LastCompleted = view.LastUsable?.Name(),
            LastCompletedAt = view.LastUsable?.Status.CompletedAt,
            LastVerified = view.LastVerified?.Name(),
            LastVerifiedAt = view.LastVerified?.VerifiedAt(),
        };
        var archiving = ArchiveReport.Describe(view, status.Archive);
        if (archiving?.Reason is ArchiveReport.Gap or ArchiveReport.Lagging
            && archiving.Reason != Finding.Read(view.Status.Conditions, BackupConditionTypes.Archiving)?.Reason)
        {
            plan = plan.WithWarning(archiving.Reason, archiving.Message);
        }

        var scheduled = Scheduled(view);
        return plan with
        {
            Status = view.WithConditions(
                status,
                ReadyState.Of(
                    scheduled with { Status = scheduled.Status == true || scheduled.Reason is "Suspended" or Phases.Hibernated },
                    isStalled: scheduled.Reason is "InvalidSpec" or StoreValidator.Invalid),
                (BackupConditionTypes.Scheduled, scheduled),
                (BackupConditionTypes.Verified, view.Spec.Verification.Enabled ? Verified(view) : null),
                (BackupConditionTypes.RetentionApplied, RetentionApplied(view, status)),
                (BackupConditionTypes.Archiving, archiving)),
        };
    }

    private static Finding Scheduled(ScheduleView view) => view.Obstacle is { } obstacle
        ? new Finding(false, obstacle.Reason, obstacle.Message)
        : new Finding(true, "Active", "backups are created when they are due");

    /// <summary>Copies the Verified condition from the last checked backup or, if a check is due, from the newest backup.</summary>
    private static Finding Verified(ScheduleView view)
    {
        var backup = PeriodicVerifyRule.FindLastChecked(view);
        if (backup?.HasFoundDamage() != true && PeriodicVerifyRule.IsDue(view))
            backup = view.LastUsable;
        return backup is not null && Finding.Read(backup.Status.Conditions, BackupConditionTypes.Verified) is { } finding
            ? finding with { Message = $"RaftBackup {backup.Name()}: {finding.Message}" }
            : new Finding(null, "NoBackup", "no backup has been completed yet");
    }

    private static Finding RetentionApplied(ScheduleView view, RaftBackupScheduleStatus status)
    {
        foreach (var store in view.StoreNames)
        {
            if (view.FindJobProblem(status, RetentionRule.Name, store) is { } problem)
                return new Finding(false, problem.Reason, $"cannot apply retention to {store}: {problem.Message}");
        }

        return status.Retention is null
            ? new Finding(null, "NotRunYet", "retention runs after the first backup")
            : new Finding(true, "Applied", "the last retention run succeeded");
    }
}
