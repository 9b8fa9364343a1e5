// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>The results table. It is written after each scenario, so that partial results survive an aborted run.</summary>
internal sealed class ScenarioTable(string folder)
{
    private static readonly string[] Titles =
        ["scenario", "members", "leadership changes", "longest gap", "failed requests", "failed writes", "acknowledged", "lost", "time"];

    private readonly List<ScenarioOutcome> _rows = [];
    private readonly List<string> _measurements = [];

    /// <summary>Adds a duration to the list below the table. Tests do not assert it, because it depends on the machine.</summary>
    public void AddMeasurement(string name, TimeSpan duration)
    {
        _measurements.Add(string.Create(CultureInfo.InvariantCulture, $"- {name}: {duration.TotalSeconds:0.0} s"));
        Save();
    }

    public void Add(ScenarioOutcome row)
    {
        _rows.Add(row);
        Save();
    }

    private void Save()
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "table.md"), Render());
        File.WriteAllText(Path.Combine(folder, "failed-requests.txt"), RenderFailures());
    }

    private string Render()
    {
        var cells = new List<string[]> { Titles };
        cells.AddRange(_rows.Select(Cells));
        var widths = Enumerable.Range(0, Titles.Length).Select(column => cells.Max(row => row[column].Length)).ToArray();
        var text = new StringBuilder();
        foreach (var row in cells)
        {
            text.AppendLine(Line(row, widths));
            if (row == Titles)
                text.AppendLine(Line([.. widths.Select(width => new string('-', width))], widths));
        }

        if (_measurements.Count > 0)
            text.AppendLine().AppendJoin('\n', _measurements).AppendLine();
        return text.ToString();
    }

    private string RenderFailures()
    {
        var text = new StringBuilder();
        foreach (var row in _rows.Where(row => row.Failures.Count > 0 || row.Inconsistencies.Count > 0))
        {
            text.AppendLine(row.Scenario);
            foreach (var (reason, count) in row.Failures.OrderByDescending(pair => pair.Value))
                text.AppendLine(CultureInfo.InvariantCulture, $"{count,8} x {reason}");
            foreach (var inconsistency in row.Inconsistencies)
                text.AppendLine(CultureInfo.InvariantCulture, $"   INCONSISTENT  {inconsistency}");
        }

        return text.ToString();
    }

    private static string Line(string[] cells, int[] widths) =>
        $"| {string.Join(" | ", cells.Select((cell, column) => column == 0 ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column])))} |";

    private static string[] Cells(ScenarioOutcome row) =>
    [
        row.Scenario,
        Text(row.Members),
        Text(row.LeadershipChanges),
        $"{Text((long)row.LongestGap.TotalMilliseconds)} ms",
        Text(row.FailedRequests),
        Text(row.FailedWrites),
        Text(row.Acknowledged),
        Text(row.Lost),
        $"{Text((long)row.Duration.TotalSeconds)} s",
    ];

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
