// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

/// <summary>
/// Verifies that each promise in <c>docs/guarantees.md</c> has a test and a planted fault. The page links to each test as
/// <c>../tests/PATH/File.cs#Method</c>.
/// </summary>
public sealed partial class GuaranteeTests
{
    private const string Slow = """[Trait("Duration", "slow")]""";

    private static string Page => File.ReadAllText(Repository.Find("docs/guarantees.md")).ReplaceLineEndings("\n");

    private static string[] Patches => Directory.GetFiles(Repository.Find("tests/PlantedFaults"), "*.patch");

    [Fact]
    public void Each_linked_test_exists() =>
        Assert.All(TestLink().Matches(Page), link =>
        {
            var (path, method) = (link.Groups["path"].Value, link.Groups["method"].Value);
            var file = Path.Combine(Repository.Root, path);

            Assert.True(File.Exists(file), $"docs/guarantees.md links to {path}, which does not exist");
            Assert.True(HasTest(File.ReadAllText(file), method), $"docs/guarantees.md links to '{method}', which is not a test in {path}");
        });

    [Fact]
    public void No_linked_test_is_left_to_the_extended_run() =>
        Assert.All(TestLink().Matches(Page), link =>
        {
            var code = File.ReadAllText(Path.Combine(Repository.Root, link.Groups["path"].Value));
            var test = TestMethod().Matches(code).First(test => test.Groups["name"].Value == link.Groups["method"].Value);

            // The attribute of a class has no indentation.
            Assert.DoesNotContain($"\n{Slow}", code, StringComparison.Ordinal);
            Assert.DoesNotContain(Slow, test.Value, StringComparison.Ordinal);
        });

    [Fact]
    public void Each_item_and_each_row_of_the_two_tables_links_to_a_test()
    {
        var promises = Page.Split("\n## ").Skip(1).SelectMany(FindPromises).ToList();

        Assert.NotEmpty(promises);
        Assert.All(promises, promise => Assert.Matches(TestLink(), promise));
    }

    [Fact]
    public void Each_promise_has_its_own_test_and_a_planted_fault()
    {
        var linked = TestLink().Matches(Page).Select(link => link.Groups["method"].Value).ToList();
        var named = Patches.SelectMany(File.ReadLines).Where(line => line.StartsWith("Test: ", StringComparison.Ordinal));

        Assert.Distinct(linked);
        Assert.Equal(linked.Order(), named.Select(line => line["Test: ".Length..]).Distinct().Order());
    }

    [Fact]
    [Trait("Starts", "processes")]
    public void Each_planted_fault_names_a_test_and_still_applies() => Assert.All(Patches, patch =>
    {
        using var git = Process.Start(
            new ProcessStartInfo("git", ["apply", "--check", patch]) { WorkingDirectory = Repository.Root, RedirectStandardError = true })!;
        var errors = git.StandardError.ReadToEnd();
        git.WaitForExit();

        Assert.True(git.ExitCode == 0, $"{errors}tests/PlantedFaults/README.md explains how to repair the patch");
        Assert.Contains("\nTest: ", File.ReadAllText(patch), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("Reads")]
    [InlineData("Writes")]
    [InlineData("Transactions")]
    [InlineData("Watches")]
    [InlineData("Leases")]
    [InlineData("Locks")]
    [InlineData("Backups")]
    [InlineData("Promotions of a standby")]
    [InlineData("Upgrades")]
    public void Each_section_links_to_a_test(string heading)
    {
        var section = Assert.Single(Page.Split("\n## "), text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));

        Assert.Matches(TestLink(), section);
    }

    [Theory]
    [InlineData("[Fact]\npublic void Holds()", true)]
    [InlineData("[Theory]\n[InlineData(1)]\npublic async Task Holds(int seed)", true)]
    [InlineData("[Fact]\npublic void Holds_sometimes()", false)]
    [InlineData("[Fact]\npublic void Other() { }\npublic void Holds()", false)]
    [InlineData("// [Fact]\npublic void Holds()", false)]
    [InlineData("[Fact(Skip = \"slow\")]\npublic void Holds()", false)]
    public void Recognizes_only_methods_that_run_as_tests(string code, bool expected) => Assert.Equal(expected, HasTest(code, "Holds"));

    /// <summary>Two sections promise in the rows of their first table. All others do so in the items of their lists.</summary>
    private static IEnumerable<string> FindPromises(string section)
    {
        var paragraphs = section.Split("\n\n");
        if (paragraphs[0] is "Can I repeat a write?" or "Failures")
            return paragraphs.First(text => text.StartsWith('|')).Split('\n').Skip(2);
        return paragraphs.Where(text => text.StartsWith("- ", StringComparison.Ordinal)).SelectMany(list => list.Split("\n- "));
    }

    private static bool HasTest(string code, string method) => TestMethod().Matches(code).Any(test => test.Groups["name"].Value == method);

    [GeneratedRegex(@"\]\(\.\./(?<path>tests/[^#)\s]+\.cs)#?(?<method>[^)]*)\)")]
    private static partial Regex TestLink();

    /// <summary>Matches from the attribute of a test that is not skipped to the name of the next public method.</summary>
    [GeneratedRegex(
        @"^ *\[(?:Fact|Theory)\b(?!.*\bSkip *=).*\n(?:(?! *public ).*\n)* *public [\w ]+ (?<name>\w+)\(", RegexOptions.Multiline)]
    private static partial Regex TestMethod();
}
