// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

/// <summary>A workaround in the server names the tests that show whether it is still needed.</summary>
public sealed partial class NamedTestTests
{
    [Fact]
    public void Each_test_that_a_comment_names_exists()
    {
        var tests = SourceTree.Sources("tests").ToLookup(static file => Path.GetFileNameWithoutExtension(file.Name));
        var names = SourceTree.Sources("datastore/Server").SelectMany(static file => TestName().Matches(File.ReadAllText(file.FullName)));

        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Contains(
            tests[name.Groups["class"].Value],
            file => File.ReadAllText(file.FullName).Contains($"{name.Groups["method"].Value}(", StringComparison.Ordinal)));
    }

    [GeneratedRegex(@"<c>(?<class>\w+Tests)(\.(?<method>\w+))?</c>")]
    private static partial Regex TestName();
}
