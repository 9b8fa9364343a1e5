// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

public sealed partial class ManualTests
{
    private static IEnumerable<FileInfo> Pages => SourceTree.Files("docs", "*.md");

    [Fact]
    public void The_sidebar_lists_each_page()
    {
        var sidebar = File.ReadAllText(Repository.Find("docs/SUMMARY.md"));

        Assert.Equal(
            ["docs/SUMMARY.md"],
            Pages.Select(SourceTree.PathOf).Where(page => !sidebar.Contains($"]({page["docs/".Length..]})", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_pages_that_messages_and_comments_name_exist()
    {
        var named = (
            from folder in new[] { "datastore", "operator", "charts", "docs" }
            from pattern in new[] { "*.cs", "*.sh", "*.yaml", "*.proto" }
            from file in SourceTree.Files(folder, pattern)
            from page in PagePath().Matches(File.ReadAllText(file.FullName))
            select page.Value).Distinct().ToList();

        Assert.Contains("docs/how-to/salvage.md", named);
        Assert.Empty(named.Except(Pages.Select(SourceTree.PathOf)));
    }

    [Fact]
    public void Each_runbook_starts_with_the_plugin_and_covers_plain_machines() =>
        Assert.All(SourceTree.Files("docs/runbooks", "Raft*.md"), runbook =>
        {
            var text = File.ReadAllText(runbook.FullName);
            Assert.Contains("kubectl raft ", text.Split("## Diagnosis")[1].Split("## Mitigation")[0], StringComparison.Ordinal);
            Assert.Contains("plain machines", text, StringComparison.OrdinalIgnoreCase);
        });

    [GeneratedRegex(@"(?<!/)docs/[\w/-]+\.md")]
    private static partial Regex PagePath();
}
