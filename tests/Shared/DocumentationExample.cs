// SPDX-License-Identifier: Apache-2.0

namespace Raft.Tests;

/// <summary>Checks that the example in a documentation comment matches the code in a test.</summary>
internal static class DocumentationExample
{
    public static void AssertTested(string documentedFile, string testFile)
    {
        var test = File.ReadAllLines(Repository.Find(testFile)).Select(static line => line.Trim());
        var example = File.ReadAllText(Repository.Find(documentedFile))
            .Split("<example>")[1].Split("<code>")[1].Split("</code>")[0].Split('\n')
            .Select(static line => line.Replace("///", "", StringComparison.Ordinal).Trim())
            .Where(static line => line.Length > 0);

        Assert.All(example, line => Assert.Contains(line, test));
    }
}
