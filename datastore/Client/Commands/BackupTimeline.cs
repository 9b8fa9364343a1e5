// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Client.Commands;

/// <summary>One history in a <see cref="BackupTimeline"/>.</summary>
/// <param name="Backups">The times of its backups; at least one.</param>
/// <param name="Archive">The periods to which it can be restored, in order.</param>
public sealed record TimelineBar(
    string Id, IReadOnlyList<DateTimeOffset> Backups, IReadOnlyList<(DateTimeOffset From, DateTimeOffset To)> Archive)
{
    /// <summary>The ID of the history that it continues, if any.</summary>
    public string? Parent { get; init; }

    /// <summary>The time of the parent's state from which it continues, if that is known.</summary>
    public DateTimeOffset? ForkAt { get; init; }

    /// <summary>Whether an automatic restore would take its last state.</summary>
    public bool IsLatest { get; init; }

    internal DateTimeOffset First => Times.Min();

    internal DateTimeOffset Last => Times.Max();

    private IEnumerable<DateTimeOffset> Times => Backups.Concat(Archive.SelectMany(static period => new[] { period.From, period.To }));
}

/// <summary>Draws what can be restored, in 80 columns of ASCII.</summary>
public static class BackupTimeline
{
    public const string Legend = "B backup   = archive   . gap   + fork   * an automatic restore takes this";

    /// <summary>A cluster ID, a suffix and a space.</summary>
    private const int LabelWidth = 20;

    /// <summary>Leaves space for the mark after the bar.</summary>
    private const int BarWidth = 80 - LabelWidth - 2;

    /// <param name="bars">The histories of one name in one store; at least one.</param>
    public static string Draw(string title, IReadOnlyList<TimelineBar> bars)
    {
        var scale = new TimelineScale(bars.SelectMany(bar => ListLandmarks(bar, bars)), BarWidth);
        List<string> lines = [title];
        foreach (var bar in bars.OrderBy(static bar => bar.First))
        {
            var mark = bar.IsLatest ? " *" : "";
            lines.Add($"{bar.Id,-LabelWidth}{Draw(bar, bars, scale)}{mark}");
            lines.AddRange(Describe(bar).Select(static text => new string(' ', LabelWidth) + text));
        }

        return string.Join('\n', lines);
    }

    private static IEnumerable<DateTimeOffset> ListLandmarks(TimelineBar bar, IReadOnlyList<TimelineBar> all)
    {
        var edges = bar.Archive.SelectMany(static period => new[] { period.From, period.To }).Append(bar.First).Append(bar.Last);
        return FindFork(bar, all) is { } fork ? edges.Append(fork) : edges;
    }

    /// <summary>Returns the place on the parent's bar at which a history begins, or null if the parent has no bar.</summary>
    private static DateTimeOffset? FindFork(TimelineBar bar, IReadOnlyList<TimelineBar> all)
    {
        if (all.FirstOrDefault(other => other.Id == bar.Parent) is not { } parent)
            return null;

        var fork = bar.ForkAt ?? parent.Last;
        return fork < parent.First ? parent.First : new[] { fork, parent.Last }.Min();
    }

    /// <summary>Later symbols cover earlier ones.</summary>
    private static string Draw(TimelineBar bar, IReadOnlyList<TimelineBar> all, TimelineScale scale)
    {
        var cells = new char[BarWidth];
        Array.Fill(cells, ' ');
        if (FindFork(bar, all) is { } fork && fork < bar.First)
        {
            Fill(fork, bar.First, '-');
            Fill(fork, fork, '\\');
        }

        Fill(bar.First, bar.Last, '.');
        foreach (var (from, to) in bar.Archive)
            Fill(from, to, '=');
        foreach (var backup in bar.Backups)
            Fill(backup, backup, 'B');
        foreach (var branch in all.Where(child => child.Parent == bar.Id).Select(child => FindFork(child, all)!.Value))
            Fill(branch, branch, '+');

        return new string(cells).TrimEnd();

        void Fill(DateTimeOffset from, DateTimeOffset to, char symbol)
        {
            var (first, last) = (scale.ColumnOf(from), scale.ColumnOf(to));
            Array.Fill(cells, symbol, first, last - first + 1);
        }
    }

    private static IEnumerable<string> Describe(TimelineBar bar)
    {
        yield return bar.First == bar.Last ? Format(bar.First) : $"{Format(bar.First)} to {Format(bar.Last)}";
        foreach (var (before, after) in bar.Archive.Zip(bar.Archive.Skip(1)))
            yield return $"gap from {Format(before.To)} to {Format(after.From)}";
        if (bar.Parent is { } parent)
            yield return bar.ForkAt is { } fork ? $"continues {parent} from {Format(fork)}" : $"continues {parent}";
    }

    private static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}
