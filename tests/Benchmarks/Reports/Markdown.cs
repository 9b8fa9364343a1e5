// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

internal static class Markdown
{
    /// <summary>Formats a table with a label in the first column and right-aligned values in the other columns.</summary>
    public static string Table(string[] header, IEnumerable<string[]> rows)
    {
        var all = rows.Prepend(header).ToList();
        var widths = header.Select((_, column) => all.Max(row => row[column].Length)).ToList();
        all.Insert(1, [.. widths.Select(static (width, column) => new string('-', width - 1) + (column == 0 ? '-' : ':'))]);
        return string.Join('\n', all.Select(row => $"| {string.Join(" | ", row.Select(Pad))} |"));

        string Pad(string cell, int column) => column == 0 ? cell.PadRight(widths[0]) : cell.PadLeft(widths[column]);
    }

    /// <summary>Returns the rows below the header, for a text with one table.</summary>
    public static IEnumerable<string[]> ParseRows(string text) => text.Split('\n')
        .Where(static line => line.StartsWith('|')).Skip(2).Select(ParseCells);

    public static string[] ParseCells(string line) => line.Split('|', StringSplitOptions.TrimEntries)[1..^1];
}
