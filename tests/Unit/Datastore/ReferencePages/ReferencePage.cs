// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.ReferencePages.Tests;

/// <summary>
/// A page in <c>docs/reference</c>. Table rows that start with a name in backticks are generated from the code; headings, the order of the
/// rows, and additional columns are written by hand.
/// </summary>
internal sealed partial class ReferencePage(string name)
{
    private readonly string _path = Path.Combine(Repository.Root, "docs", "reference", name);

    /// <summary>Whether the pages are rewritten instead of compared (<c>make docs-update</c>).</summary>
    private static bool IsUpdate => Environment.GetEnvironmentVariable("UPDATE_DOCS") is { Length: > 0 };

    /// <summary>Fails unless the page contains exactly one row for each name, with the expected cells.</summary>
    public void Verify(IEnumerable<(string Name, string[] Cells)> expected)
    {
        var missing = expected.ToDictionary(row => row.Name, row => row.Cells);
        var lines = File.ReadAllLines(_path).ToList();
        var actual = string.Join('\n', lines);
        for (var i = 0; i < lines.Count; i++)
        {
            if (Row().Match(lines[i]) is not { Success: true } row)
            {
                continue;
            }

            if (missing.Remove(row.Groups["name"].Value, out var cells))
            {
                var written = CellSeparator().Split(row.Groups["cells"].Value);
                lines[i] = Format(row.Groups["name"].Value, [.. cells, .. written.Skip(cells.Length)]);
            }
            else
            {
                lines.RemoveAt(i--);
            }
        }

        foreach (var (added, cells) in missing)
        {
            var row = Format(added, cells);
            var closest = lines.Index().MaxBy(line => (line.Item.AsSpan().CommonPrefixLength(row), line.Index));
            lines.Insert(closest.Index + 1, row);
        }

        if (IsUpdate)
        {
            File.WriteAllLines(_path, lines);
            return;
        }

        Assert.True(
            actual == string.Join('\n', lines), $"docs/reference/{name} is outdated: run `make docs-update` and complete the new rows");
    }

    private static string Format(string name, string[] cells) => $"| `{name}` | {string.Join(" | ", cells.Select(cell => cell.Trim()))} |";

    /// <summary>Matches a generated row.</summary>
    [GeneratedRegex(@"^\| `(?<name>[^`]+)` \| (?<cells>.*) \|$")]
    private static partial Regex Row();

    /// <summary>Matches a cell separator, but not an escaped vertical bar within a cell.</summary>
    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex CellSeparator();
}
