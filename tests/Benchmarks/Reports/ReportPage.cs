// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Creates <c>docs/benchmarks.md</c>: the headlines, a section for each part, and the method and the hardware.</summary>
internal static class ReportPage
{
    private const string HeadlinesTitle = "At a glance";
    private const string MethodTitle = "Method and hardware";

    private static readonly (Part Part, string Title)[] Sections =
    [
        (Part.Workloads, "Workloads"),
        (Part.Store, "Large values"),
        (Part.Lists, "Lists"),
        (Part.Growth, "Ten times the data"),
        (Part.Tenants, "A busy and a quiet user"),
        (Part.ControlPlane, "A large control plane"),
        (Part.Fleets, "Fleets of agents and nodes"),
        (Part.Endurance, "The life of a very large store"),
        (Part.Migration, "Moving from etcd"),
        (Part.Disk, "Disk usage"),
        (Part.Large, "Large data set"),
        (Part.Pause, "Write pauses"),
    ];

    /// <summary>Replaces the results and the setup of one part, and keeps those of the other parts.</summary>
    /// <param name="page">The previous page, or an empty string.</param>
    /// <param name="setup">Facts about the machine and the servers.</param>
    public static string Update(string page, Part part, PartReport report, IEnumerable<string> setup)
    {
        var results = report.HasFailures ? $"**Requests failed during this measurement.**\n\n{report.Text}" : report.Text;
        var texts =
            from section in Sections
            let text = section.Part == part ? results : FindSection(page, section.Title)
            where text.Length > 0
            select $"## {section.Title}\n\n{text}";
        return $"""
            # Benchmarks

            <!-- `make bench` generates this file. Do not edit it. -->

            ## {HeadlinesTitle}

            The lead says how many times better this server (raft) is than etcd. **Below 1, it is behind.**
            It compares results of the same round, so it can differ from the quotient of the two medians.

            {UpdateHeadlines(FindSection(page, HeadlinesTitle), part, report)}

            ![The lead over etcd in each row of the table](benchmarks.svg)

            In the following sections, a ratio divides this server's result by another one. Higher is better for throughput, and lower
            for everything else. [Method and hardware](#method-and-hardware) names the builds of each part, including the *baseline*, and
            [Performance](explanation/performance.md) explains the results.

            {string.Join("\n\n", texts)}

            ## {MethodTitle}

            All clusters have three members, which share the machine with the load generator and sync their writes to disk. The servers run
            in alternating rounds with their default settings, except for a quota of 8 GiB. Ratios compare results of the same round. Values
            are medians across rounds, with the minimum and maximum in parentheses. Server CPU is the CPU time per request, summed over all
            members. Figures are rounded to three significant digits, or to two below 1.
            In the sections, a ratio without a range is from one round, or is equal in all rounds.

            `make bench PART=NAME` measures one part of this page: `store`, `lists`, `growth`, `tenants`, `control-plane`, `fleets`,
            `endurance`, `migration`, `workloads`, `disk`, `large` or `pause`.

            {UpdateSetup(FindSection(page, MethodTitle), NameOf(part), setup)}

            """;
    }

    public static string DrawChart(string page) => LeadChart.Draw(
        [.. Markdown.ParseRows(FindSection(page, HeadlinesTitle)).Select(static row => (row[0], Figure.Parse(row[3].Split(' ')[0])))]);

    private static string UpdateHeadlines(string section, Part part, PartReport report)
    {
        var rows = Sections.SelectMany(source =>
        {
            var link = $"[{NameOf(source.Part)}](#{source.Title.ToLowerInvariant().Replace(' ', '-')})";
            return source.Part != part
                ? Markdown.ParseRows(section).Where(row => row[^1] == link)
                : from row in report.Headlines
                  where row.Lead.Median is > 0 and < double.PositiveInfinity
                  select new[] { row.Title, row.Raft.FormatMedian(), row.Etcd.FormatMedian(), row.Lead.FormatSpread(), link };
        });
        return Markdown.Table(["measurement", ServerKind.Raft, ServerKind.Etcd, "lead", "part"], rows);
    }

    private static string NameOf(Part part) => JsonNamingPolicy.KebabCaseLower.ConvertName(part.ToString());

    /// <summary>Lists each fact once, with the parts to which it applies, because the parts can run on different machines.</summary>
    private static string UpdateSetup(string section, string part, IEnumerable<string> setup)
    {
        var kept =
            from row in Markdown.ParseRows(section)
            from other in row[1].Split(", ")
            where other != part
            select (Fact: row[0], Part: other);
        var rows = kept.Concat(setup.Select(fact => (Fact: fact, Part: part)))
            .GroupBy(static one => one.Fact, static one => one.Part)
            .OrderBy(static parts => parts.Key, StringComparer.Ordinal)
            .Select(static parts => new[] { parts.Key, string.Join(", ", parts.Order(StringComparer.Ordinal)) });
        return Markdown.Table(["setup", "parts"], rows);
    }

    private static string FindSection(string page, string title) =>
        page.Split($"\n## {title}\n") is [_, var rest] ? rest.Split("\n## ")[0].Trim() : "";
}
