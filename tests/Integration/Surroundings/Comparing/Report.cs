// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Comparing;

/// <summary>Formats results as Markdown.</summary>
internal static class Report
{
    /// <summary>Lists the activities that the condition has affected with any server, in the first round.</summary>
    public static string FormatDetails(ConditionResult result)
    {
        var first = result.Rounds[0];
        var all = first.Values.SelectMany(static outcomes => outcomes);
        var subjects = all.GroupBy(static outcome => outcome.Subject)
            .Where(static group => group.Any(static outcome => outcome.Verdict != ClientVerdict.Unaffected))
            .Select(static group => group.Key);
        var rows = subjects.Select(subject => (string[])[subject, .. first.Values.Select(outcomes => Find(outcomes, subject))]);
        return rows.Any() ? FormatTable([result.Condition, .. first.Keys], rows) : $"{result.Condition}: no client was affected";

        static string Find(IEnumerable<ClientOutcome> outcomes, string subject) =>
            outcomes.FirstOrDefault(outcome => outcome.Subject == subject)?.ToString() ?? "";
    }

    /// <summary>Has a row for each condition, with the number of affected activities and the longest wait.</summary>
    public static string FormatSummary(IReadOnlyList<ConditionResult> results) => FormatTable(
        ["condition", .. results[0].Rounds[0].Keys],
        from result in results
        orderby result.Condition.Split('-')[0], result.Condition.Length
        select (string[])[$"`{result.Condition}`", .. result.Rounds[0].Values.Select(Summarize)]);

    /// <summary>Has a line for each setback, the worst first. A client's activities share a line if their verdicts are equal.</summary>
    public static IEnumerable<string> FormatSetbacks(
        IEnumerable<ConditionResult> results, Func<ConditionResult, IEnumerable<Setback>> list) =>
        from result in results
        from setback in list(result)
        group setback by (result.Condition, setback.Server, setback.Round, setback.Outcome.Client, setback.Outcome.Verdict) into similar
        orderby similar.Key.Verdict descending
        let first = similar.First()
        let activities = string.Join(", ", similar.Select(static one => one.Outcome.Activity).Distinct())
        let control = first.Control is null ? "" : $", but {first.Better} with {first.Control}"
        select $"  {similar.Key.Condition}-{first.Server}-round{first.Round}, {first.Outcome.Client} {activities}: {first.Outcome}"
            + $"{Shorten(first.Outcome.Detail)}{control}";

    private static string Shorten(string detail)
    {
        const int LengthMax = 200;

        var line = detail.ReplaceLineEndings(" ");
        return line is "" ? "" : $" ({(line.Length > LengthMax ? $"{line[..LengthMax]} ..." : line)})";
    }

    private static string Summarize(IReadOnlyList<ClientOutcome> outcomes)
    {
        var counts = outcomes.CountBy(static outcome => outcome.Verdict).Where(static pair => pair.Key != ClientVerdict.Unaffected)
            .OrderBy(static pair => pair.Key).Select(static pair => $"{pair.Value} {pair.Key}".ToLowerInvariant());
        var longest = outcomes.Max(static outcome => outcome.Seconds);
        return string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", counts.DefaultIfEmpty("unaffected"))}; {longest:0.0} s");
    }

    private static string FormatTable(string[] header, IEnumerable<string[]> rows)
    {
        var lines = rows.Prepend(header).ToList();
        var widths = header.Select((_, column) => lines.Max(line => line[column].Length)).ToList();
        lines.Insert(1, [.. widths.Select(static width => new string('-', width))]);
        return string.Join('\n', lines.Select(line => $"| {string.Join(" | ", line.Zip(widths, Pad))} |"));

        static string Pad(string cell, int width) => cell.PadRight(width);
    }
}
