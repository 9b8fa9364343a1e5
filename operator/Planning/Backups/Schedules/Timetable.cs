// SPDX-License-Identifier: Apache-2.0

using Cronos;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>The times, in UTC, at which the backups of a schedule are due.</summary>
internal sealed class Timetable(CronExpression expression, TimeZoneInfo zone)
{
    /// <summary>Returns null if the expression is invalid, never matches, or matches more often than once per minute.</summary>
    public static Timetable? TryParse(string text, TimeZoneInfo zone, DateTime now) =>
        CronExpression.TryParse(text, out var parsed) && parsed != CronExpression.EverySecond
        && parsed.GetNextOccurrence(now, zone) is not null
            ? new Timetable(parsed, zone)
            : null;

    public DateTime? Next(DateTime after) => expression.GetNextOccurrence(after, zone);

    public DateTime? Latest(DateTime after, DateTime now) => after < now
        ? expression.GetOccurrences(after, now, zone, fromInclusive: false, toInclusive: true).Max(time => (DateTime?)time)
        : null;

    /// <summary>
    /// Returns the longest interval between backups. It considers at least a week and twelve backups, so that planned pauses do not trigger
    /// an alert.
    /// </summary>
    public TimeSpan LongestInterval(DateTime now)
    {
        var (longest, previous) = (TimeSpan.Zero, Next(now) ?? now);
        for (var count = 0; (count < 12 || previous < now.AddDays(8)) && Next(previous) is { } next; count++)
            (longest, previous) = (next - previous > longest ? next - previous : longest, next);
        return longest;
    }
}
