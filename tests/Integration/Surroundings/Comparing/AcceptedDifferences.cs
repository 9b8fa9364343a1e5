// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests.Comparing;

/// <summary>The outcomes that the report accepts, even if a control's are better.</summary>
internal sealed class AcceptedDifferences
{
    public const string Page = "tests/Integration/Surroundings/README.md", Heading = "## Accepted differences";

    private static readonly Dictionary<string, ClientVerdict> Acceptable =
        new() { ["late"] = ClientVerdict.Late, ["error"] = ClientVerdict.Error };

    /// <param name="page">Its table has conditions, clients, activities and a verdict in backticks, a time, and a reason.</param>
    /// <exception cref="FormatException">A row accepts a client that does not recover, or lacks a column.</exception>
    public AcceptedDifferences(string page)
    {
        var section = page.Split($"\n{Heading}\n")[1].Split("\n## ")[0];
        Entries = [.. section.Split('\n').Where(static line => line.StartsWith('|')).Skip(2).SelectMany(ParseRow)];
    }

    public IReadOnlyList<(string Condition, string Subject, ClientVerdict Worst, int Seconds)> Entries { get; }

    public static AcceptedDifferences Load() => new(File.ReadAllText(Repository.Find(Page)));

    public bool Contains(string condition, ClientOutcome outcome) => Entries.Any(entry =>
        (entry.Condition, entry.Subject) == (condition, outcome.Subject)
        && outcome.Verdict <= entry.Worst && outcome.Seconds <= entry.Seconds);

    private static IEnumerable<(string, string, ClientVerdict, int)> ParseRow(string row)
    {
        var cells = row.Split('|', StringSplitOptions.TrimEntries);
        if (cells is not ["", var conditions, var clients, var activities, var verdict, var time, not "", ""]
            || !Acceptable.TryGetValue(verdict.Trim('`'), out var worst)
            || !int.TryParse(time.TrimEnd('s'), CultureInfo.InvariantCulture, out var seconds))
        {
            throw new FormatException(
                $"a row of {Page} needs conditions, clients, activities, `late` or `error`, a time such as 30 s, and a reason: {row}");
        }

        return
            from condition in ListNames(conditions)
            from client in ListNames(clients)
            from activity in ListNames(activities)
            select (condition, $"{client} {activity}", worst, seconds);
    }

    private static IEnumerable<string> ListNames(string cell) => cell.Split('`').Where(static (_, index) => index % 2 == 1);
}
