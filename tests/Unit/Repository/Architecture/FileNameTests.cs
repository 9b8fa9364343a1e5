// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests;

public sealed partial class FileNameTests
{
    /// <summary>A file name must convey the file's purpose, so generic names are not allowed.</summary>
    [Fact]
    public void Source_files_do_not_have_vague_names()
    {
        var vague = new[] { "datastore", "operator", "tests" }
            .SelectMany(SourceTree.Sources)
            .Select(SourceTree.PathOf)
            .Where(path => Vague().IsMatch(path));

        Assert.Empty(vague);
    }

    [GeneratedRegex("(Util|Utils|Utility|Helper|Helpers|Manager|Common|Misc)(\\.cs|/)")]
    private static partial Regex Vague();
}
