// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

/// <summary>Verifies that links in Markdown documents point to existing files and headings. Links to other sites are not checked.</summary>
public sealed partial class LinkTests
{
    [Fact]
    public void Links_point_to_existing_files_and_headings()
    {
        var documents = SourceTree.Files(".", "*.md")
            .ToDictionary(file => file.FullName, file => WithoutCode(File.ReadAllLines(file.FullName)));
        var broken =
            from document in documents
            from line in document.Value.Select((text, index) => (text, number: index + 1))
            from Match link in Link().Matches(line.text)
            let target = link.Groups["target"].Value
            where !IsExternal(target) && !Exists(document.Key, target, documents)
            select $"{SourceTree.PathOf(new FileInfo(document.Key))}:{line.number}: {target}";

        Assert.Empty(broken);
    }

    [Theory]
    [InlineData("## Upgrades and `make up`", "upgrades-and-make-up")]
    [InlineData("# What is [Raft](https://raft.github.io)?", "what-is-raft")]
    public void Generates_the_same_heading_anchors_as_GitHub(string heading, string anchor) => Assert.Equal([anchor], Anchors([heading]));

    private static bool IsExternal(string target) =>
        target.Contains("://", StringComparison.Ordinal) || target.StartsWith("mailto:", StringComparison.Ordinal);

    private static bool Exists(string document, string target, Dictionary<string, string[]> documents)
    {
        var (file, anchor) = target.Split('#') is [var path, var name] ? (path, name) : (target, null);
        var full = file.Length == 0
            ? document
            : Path.GetFullPath(Path.Combine(Path.GetDirectoryName(document)!, Uri.UnescapeDataString(file)));
        return Path.Exists(full) && (anchor is null || !documents.TryGetValue(full, out var lines) || Anchors(lines).Contains(anchor));
    }

    private static HashSet<string> Anchors(string[] lines)
    {
        var anchors = new HashSet<string>();
        foreach (var line in lines)
        {
            foreach (Match explicitAnchor in ExplicitAnchor().Matches(line))
                anchors.Add(explicitAnchor.Groups["name"].Value);
            if (Heading().Match(line) is not { Success: true } heading)
                continue;
            var text = Link().Replace(heading.Groups["text"].Value, "${text}");
            var anchor = NoAnchorCharacter().Replace(text.Trim(), "").Replace(' ', '-').ToLowerInvariant();
            for (var (name, number) = (anchor, 1); !anchors.Add(name); number++)
                name = $"{anchor}-{number}";
        }

        return anchors;
    }

    private static string[] WithoutCode(string[] lines)
    {
        var isCode = false;
        return [.. lines.Select(line =>
        {
            var isFence = line.TrimStart().StartsWith("```", StringComparison.Ordinal);
            isCode ^= isFence;
            return isCode || isFence ? "" : line;
        })];
    }

    [GeneratedRegex(@"\[(?<text>[^\]]*)\]\(<?(?<target>[^)\s>]+)>?(\s+""[^""]*"")?\)|^\[[^\]]+\]:\s+<?(?<target>[^\s>]+)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^#{1,6}\s+(?<text>.*)$")]
    private static partial Regex Heading();

    [GeneratedRegex("<a (id|name)=\"(?<name>[^\"]+)\"")]
    private static partial Regex ExplicitAnchor();

    [GeneratedRegex(@"[^\p{L}\p{N}_ -]")]
    private static partial Regex NoAnchorCharacter();
}
