// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <summary>The results of one part of the benchmark.</summary>
/// <param name="Targets">The targets, which are printed but not published in the report.</param>
/// <param name="Text">The Markdown text of the part's section.</param>
/// <param name="HasFailures">Whether a request failed, in which case no target counts as met.</param>
internal sealed record PartReport(IReadOnlyList<TargetRow> Targets, string Text, bool HasFailures)
{
    /// <summary>The Markdown text for the benchmarks' README. Empty if a few lines of <see cref="Text"/> say it all.</summary>
    public string Method { get; init; } = "";

    /// <summary>Further tables, which are published only if a page has a block for them.</summary>
    public string Details { get; init; } = "";

    /// <summary>Returns some of the results, with the conditions under which they were measured.</summary>
    public string Format(string results, string setup) =>
        $"{(HasFailures ? "**Requests failed during this measurement.**\n\n" : "")}{results}\n\n{setup}";

    public string FormatTargets() => Markdown.Table(
        ["measurement", "target", "measured", "met"],
        from row in Targets
        where row.Values.Rounds > 0
        let verdict = HasFailures ? "requests failed" : row.IsMet ? "yes" : "no"
        select new[] { row.Title, row.Limit, row.Values.FormatSpread(), verdict });
}
