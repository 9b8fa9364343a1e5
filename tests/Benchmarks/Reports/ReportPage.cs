// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.RegularExpressions;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>
/// Updates <c>docs/benchmarks.md</c>. The page has a generated block for each part, one for each longer method, and one for the headlines.
/// Its headings, and the explanations around the blocks, are written by hand. The README has a block with some of the headlines.
/// </summary>
internal sealed partial class ReportPage(string text)
{
    private const string Headlines = "headlines";

    private static readonly string[] Header = ["measurement", ServerKind.Raft, ServerKind.Etcd, "lead", "etcd's version", "part"];

    /// <summary>The README's headlines: common sizes, and the worst row against etcd, whose reason the README gives.</summary>
    private static readonly string[] ReadmeTitles =
    [
        "three zones: put through the leader, 32 clients (ms)",
        "three zones: renew a lease through the leader, 1 client (ms)",
        "linearizable gets/s, 64 clients",
        "puts/s, 64 clients",
        "events/s, 1,000 streams that watch one key",
        "memory with 100,000 small keys (MiB)",
    ];

    public string Text => text;

    public static string NameOf(Part part) => JsonNamingPolicy.KebabCaseLower.ConvertName(part.ToString());

    /// <exception cref="ArgumentException">The page lacks a block that the part needs.</exception>
    public void RequireBlocksOf(Part part) => _ = (Find(NameOf(part)), Find(Headlines));

    /// <summary>Replaces the results of one part, and keeps those of the others.</summary>
    /// <param name="setup">A paragraph about the builds and the machine.</param>
    public ReportPage Update(Part part, PartReport report, string setup)
    {
        var name = NameOf(part);
        var page = Replace(name, report.Format(setup));
        if (report.Method.Length > 0)
            page = page.Replace($"{name}-method", report.Method);
        return page.UpdateHeadlines(name, report);
    }

    /// <summary>Returns the README with its selection of this page's headlines, without their links.</summary>
    public string UpdateReadme(string readme)
    {
        var rows = HeadlineRows.Where(static row => ReadmeTitles.Contains(row[0]));
        var table = Markdown.Table(Header[..^1], rows.Select(static row => row[..^1]));
        return new ReportPage(readme).Replace(Headlines, table).Text;
    }

    public string DrawChart() =>
        LeadChart.Draw([.. HeadlineRows.Select(static row => ($"{row[0]}; etcd {row[4]}", Figure.Parse(row[3])))]);

    private IEnumerable<string[]> HeadlineRows => Markdown.ParseRows(Find(Headlines).Value);

    private ReportPage UpdateHeadlines(string part, PartReport report)
    {
        var rows = Block().Matches(text).SelectMany(block =>
        {
            var heading = text[..block.Index].Split("\n## ")[^1].Split('\n')[0];
            var name = block.Groups["name"].Value;
            var link = $"[{name}](#{heading.ToLowerInvariant().Replace(' ', '-')})";
            var figures = name != part
                ? HeadlineRows.Where(row => row[^1] == link).Select(static row => row[..4])
                : from row in report.Headlines
                  where row.Lead is > 0 and < double.PositiveInfinity
                  select new[] { row.Title, row.Raft.FormatMedian(), row.Etcd.FormatMedian(), Figure.Format(row.Lead) };
            return figures.Select(row => (string[])[.. row, EtcdVersion().Match(block.Value).Groups[1].Value, link]);
        });
        return Replace(Headlines, Markdown.Table(Header, rows));
    }

    private ReportPage Replace(string name, string content)
    {
        var old = Find(name);
        return new($"{text[..old.Index]}\n{content}\n\n{text[(old.Index + old.Length)..]}");
    }

    private Group Find(string name) => Block().Matches(text).FirstOrDefault(block => block.Groups["name"].Value == name)?.Groups["content"]
        ?? throw new ArgumentException($"the report lacks the lines '<!-- generated: {name} -->' and '<!-- end -->'; add them");

    [GeneratedRegex(@"(?ms)^<!-- generated: (?<name>[a-z-]+) -->\n(?<content>.*?)^<!-- end -->$")]
    private static partial Regex Block();

    [GeneratedRegex(@"(?m)^\*Part .*, etcd ([0-9.]*[0-9])")]
    private static partial Regex EtcdVersion();
}
