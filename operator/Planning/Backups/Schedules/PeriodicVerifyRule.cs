// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>Requests a test restore of the newest backup once per interval, and after damage has been found.</summary>
internal static class PeriodicVerifyRule
{
    /// <summary>Returns the backup with the most recent result other than Inconclusive.</summary>
    public static RaftBackup? FindLastChecked(ScheduleView view) => view.Current
        .Where(backup => backup.IsDamaged() || backup.VerifiedAt() is not null)
        .MaxBy(backup => (backup.Status.Verification!.At, backup.Status.CompletedAt));

    public static bool IsDue(ScheduleView view) => view.Spec.Verification.Enabled
        && (FindLastChecked(view) is not { } last || last.HasFoundDamage()
            || view.Now >= last.VerifiedAt() + ParseInterval(view.Spec.Verification.Interval));

    public static BackupStep? Decide(ScheduleView view)
    {
        if (view.Obstacle is not null || !IsDue(view) || view.Unfinished is { Spec.Verify: true })
            return null;
        var newest = view.Current.LastOrDefault(backup => backup.Status.CompletedAt is not null);
        if (newest is null || newest.HasFoundDamage() || VerifyRule.IsPending(newest, newest.Status))
            return null;
        // The value does not depend on the current time, so a repeated step does not request a second restore.
        var request = $"after-{newest.VerifiedAt() ?? newest.Status.CompletedAt:s}Z";
        return new BackupStep.RequestVerification(newest.Name(), request);
    }

    private static TimeSpan ParseInterval(string text) => TimeSpan.FromSeconds(
        long.Parse(text.AsSpan()[..^1], CultureInfo.InvariantCulture) * text[^1] switch { 'h' => 3600, 'm' => 60, _ => 1 });
}
