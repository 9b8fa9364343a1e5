// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

/// <summary>
/// Verifies that the tests behind the promises in <c>docs/guarantees.md</c> exist. The page links to each as
/// <c>../tests/PATH/File.cs#Method</c>.
/// </summary>
public sealed partial class GuaranteeTests
{
    /// <summary>Fewer links indicate that promises have lost their tests, or that the links have changed their form.</summary>
    private const int LinksMin = 20;

    private static string Page => File.ReadAllText(Repository.Find("docs/guarantees.md")).ReplaceLineEndings("\n");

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
    public void The_page_links_to_many_tests() => Assert.InRange(TestLink().Count(Page), LinksMin, int.MaxValue);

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

    private static bool HasTest(string code, string method) => TestMethod().Matches(code).Any(test => test.Groups["name"].Value == method);

    [GeneratedRegex(@"\]\(\.\./(?<path>tests/[^#)\s]+)#?(?<method>[^)]*)\)")]
    private static partial Regex TestLink();

    /// <summary>Matches from the attribute of a test that is not skipped to the name of the next public method.</summary>
    [GeneratedRegex(
        @"^ *\[(?:Fact|Theory)\b(?!.*\bSkip *=).*\n(?:(?! *public ).*\n)* *public [\w ]+ (?<name>\w+)\(", RegexOptions.Multiline)]
    private static partial Regex TestMethod();
}
