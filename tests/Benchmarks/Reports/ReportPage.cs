// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <summary>
/// Creates <c>docs/benchmarks.md</c>: the table of targets, followed by a section for each part. Each row of the table links to a section,
/// which identifies the part that owns the row.
/// </summary>
internal static class ReportPage
{
    private static readonly Section[] Sections =
    [
        new(Part.Workloads, "Workloads", "workloads", "make bench"),
        new(Part.Large, "Large data set", "large-data-set", "make bench PART=large"),
        new(Part.Pause, "Write pauses", "write-pauses", "make bench PART=pause"),
        new(Part.Tool, "The etcd benchmark tool", "the-etcd-benchmark-tool", "make bench PART=tool"),
    ];

    /// <summary>Replaces the rows and the section of one part, and keeps those of the other parts.</summary>
    /// <param name="page">The previous page, or an empty string.</param>
    /// <param name="run">The date and the commit.</param>
    public static string Update(string page, Part part, PartReport report, string run)
    {
        var rows = Sections.SelectMany(section => section.Part == part ? section.CreateRows(report, run) : section.FindRows(page));
        var texts = Sections.Select(section => $"## {section.Title}\n\n{(section.Part == part ? report.Text : section.FindText(page))}");
        return $"""
            # Benchmarks

            `make bench` generates this file. Do not edit it.

            ## Targets

            The *ceiling* is a no-op gRPC server that shows the maximum throughput of this server's network stack. The *cache warm-up* is a
            fixed number of mixed requests that each cluster receives before the [workloads](#workloads) run.

            The rows for counting and listing keys compare this server with itself: they divide the CPU time of a request for all keys by
            that of a request for a range of 1,000 keys. With a *repeated range*, every request covers the same range, so the server can
            reuse a cached count. With a *new range*, the end of the range varies between requests, which bypasses the cache.

            {Markdown.Table(["measurement", "target", "measured", "met", "run"], rows)}

            Each ratio divides the result of this server (raft) by that of etcd 3.5 in the same round, unless the row names another
            reference. Values are medians across rounds, with the minimum and maximum in parentheses. A target is met if the median meets
            it. All clusters have three members, which share the machine with the load generator. Both raft and etcd sync their writes to
            disk.

            "Prebuilt server" marks a run that measured an existing binary (`RAFT_SERVER`) instead of building the listed commit. See
            [Performance](explanation/performance.md) for profiles and attempted optimizations.

            {string.Join("\n\n", texts)}

            """;
    }

    private sealed record Section(Part Part, string Title, string Anchor, string Command)
    {
        public IEnumerable<string[]> CreateRows(PartReport report, string run) =>
            from row in report.Targets
            where row.Values.Rounds > 0
            let verdict = report.HasFailures ? "requests failed" : row.IsMet ? "yes" : "no"
            select new[] { row.Title, row.Limit, row.Values.FormatSpread(row.Format), verdict, $"[{run}](#{Anchor})" };

        public IEnumerable<string[]> FindRows(string page) =>
            page.Split('\n').Where(line => line.EndsWith($"(#{Anchor}) |", StringComparison.Ordinal)).Select(Markdown.ParseRow);

        public string FindText(string page) =>
            page.Split($"\n## {Title}\n") is [_, var rest] ? rest.Split("\n## ")[0].Trim() : $"Not measured. Run `{Command}`.";
    }
}
