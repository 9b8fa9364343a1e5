// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.World.Tests;

/// <summary>The source files of the consensus core, which the lab shows.</summary>
internal static class ConsensusSource
{
    /// <summary>Returns the lines that <c>FILE#METHOD[#FIRST[#LAST]]</c> selects, and fails if they do not exist.</summary>
    public static string[] Excerpt(string code)
    {
        var parts = code.Split('#');
        var method = Regex.Match(
            File.ReadAllText(Path.Combine(Repository.Root, "datastore", "Consensus", parts[0])),
            $@"^    (public|private|internal) [^=;\n]*\b{parts[1]}\b" + @"(?s:.*?(;$|^    \{.*?^    \};?))",
            RegexOptions.Multiline);
        Assert.True(method.Success, $"{code}: the method does not exist");
        var lines = method.Value.Split('\n');
        if (parts.Length == 2)
            return lines;

        lines = [.. lines.SkipWhile(line => !line.Contains(parts[2]))];
        var last = Array.FindIndex(lines, line => line.Contains(parts[^1]));
        Assert.True(last >= 0, $"{code}: the method does not contain these lines");
        return lines[..(last + 1)];
    }
}
