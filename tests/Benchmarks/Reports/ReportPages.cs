// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.RegularExpressions;

namespace Raft.Benchmarks.Reports;

/// <summary>
/// Publishes results in the generated blocks of the repository's pages. The pages decide what is published, and where: they can have the
/// blocks <c>PART</c>, <c>PART-details</c> and <c>PART-method</c>. The text around the blocks is written by hand.
/// </summary>
internal sealed partial class ReportPages(DirectoryInfo repository)
{
    private static readonly string[] Pages = [SpeedChart.Page, "tests/Benchmarks/README.md", "tests/Benchmarks/results.md"];

    private IEnumerable<string> Paths => Pages.Select(page => Path.Combine(repository.FullName, page));

    public static string NameOf(Part part) => JsonNamingPolicy.KebabCaseLower.ConvertName(part.ToString());

    /// <exception cref="ArgumentException">No page has a block for the results of the part.</exception>
    public void RequireBlockOf(Part part)
    {
        var name = NameOf(part);
        var blocks = Paths.SelectMany(static path => Block().Matches(File.ReadAllText(path)));
        if (!blocks.Any(block => block.Groups["name"].Value == name))
            throw new ArgumentException($"add the lines '<!-- generated: {name} -->' and '<!-- end -->' to tests/Benchmarks/results.md");
    }

    /// <summary>Replaces the blocks of one part, keeps those of the others, and draws the chart again.</summary>
    /// <param name="setup">A paragraph about the builds and the machine.</param>
    public void Update(Part part, PartReport report, string setup)
    {
        var name = NameOf(part);
        var contents = new Dictionary<string, string>
        {
            [name] = report.Format(report.Text, setup),
            [$"{name}-details"] = report.Format(report.Details, setup),
            [$"{name}-method"] = report.Method,
        };
        foreach (var path in Paths)
        {
            var text = Block().Replace(File.ReadAllText(path), block => Fill(block, contents));
            File.WriteAllText(path, text);
        }

        var page = File.ReadAllText(Path.Combine(repository.FullName, SpeedChart.Page));
        File.WriteAllText(Path.Combine(repository.FullName, SpeedChart.Picture), SpeedChart.Draw(page));
    }

    private static string Fill(Match block, Dictionary<string, string> contents)
    {
        var name = block.Groups["name"].Value;
        return contents.TryGetValue(name, out var content) ? $"<!-- generated: {name} -->\n\n{content}\n\n<!-- end -->" : block.Value;
    }

    [GeneratedRegex(@"(?ms)^<!-- generated: (?<name>[a-z-]+) -->\n.*?^<!-- end -->$")]
    private static partial Regex Block();
}
