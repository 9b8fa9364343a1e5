// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Retention;

/// <summary>The backups and the part of the log that a policy no longer requires.</summary>
/// <param name="Expired">The backups to delete, oldest first.</param>
/// <param name="FirstNeededIndex">Segments that end before this index can be deleted.</param>
internal sealed record RetentionSelection(IReadOnlyList<StoredBackup> Expired, ulong FirstNeededIndex)
{
    /// <param name="backups">The backups of one schedule, newest first.</param>
    public static RetentionSelection Create(
        IReadOnlyList<StoredBackup> backups, RetentionSettings policy, DateTimeOffset now, BackupSafeguards safeguards)
    {
        // A damaged backup must not displace an intact one.
        var usable = backups.Where(static backup => backup.Integrity != BackupIntegrity.Damaged).ToList();
        if (usable.Count == 0 || policy == new RetentionSettings())
            return new RetentionSelection([], 0);

        // Keep all backups within the window, and the newest earlier one, which is needed to restore to the start of the window.
        var windowBase = usable.FindIndex(backup => backup.IsOlderThan(policy.RecoveryWindowDays, now));
        var inWindow = policy.RecoveryWindowDays <= 0 ? 1 : windowBase < 0 ? usable.Count : windowBase + 1;
        var kept = usable.Take(Math.Max(policy.Last, inWindow)).ToHashSet<StoredBackup>(ReferenceEqualityComparer.Instance);
        if (safeguards.FindLastVerified(usable) is { } verified)
            kept.Add(verified);

        // The remaining rules keep backups without their log. Otherwise, one monthly backup would retain months of log segments.
        var firstNeededIndex = kept.Min(static backup => backup.Manifest.LogIndex);
        kept.UnionWith(SelectNewestPer(static day => (day.Year, day.DayOfYear), policy.Daily));
        kept.UnionWith(SelectNewestPer(static day => (ISOWeek.GetYear(day), ISOWeek.GetWeekOfYear(day)), policy.Weekly));
        kept.UnionWith(SelectNewestPer(static day => (day.Year, day.Month), policy.Monthly));

        // A damaged backup may be the only copy of its data until a newer backup has been verified.
        kept.UnionWith(backups
            .TakeWhile(static backup => backup.Integrity != BackupIntegrity.Verified)
            .Where(static backup => backup.Integrity == BackupIntegrity.Damaged));
        return new RetentionSelection([.. backups.Where(backup => !kept.Contains(backup)).Reverse()], firstNeededIndex);

        // A backup with a doubtful date is kept like the others, but it uses up no period, and displaces no backup from one.
        IEnumerable<StoredBackup> SelectNewestPer(Func<DateTime, (int, int)> getPeriod, int periods)
        {
            HashSet<(int, int)> seen = [];
            for (var number = 0; number < usable.Count && seen.Count < periods; number++)
            {
                if (IsOutOfOrder(usable, number) || seen.Add(getPeriod(usable[number].Manifest.StartedAt.UtcDateTime)))
                    yield return usable[number];
            }
        }
    }

    /// <summary>Whether a backup's day and that of a neighbour are in the wrong order. Either one can be the wrong one.</summary>
    private static bool IsOutOfOrder(List<StoredBackup> newestFirst, int number)
    {
        DateTime? DayOf(int other) => newestFirst.ElementAtOrDefault(other)?.Manifest.StartedAt.UtcDateTime.Date;
        return DayOf(number - 1) < DayOf(number) || DayOf(number) < DayOf(number + 1);
    }
}
