// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Architecture.Tests.Documents;

/// <summary>Verifies that comments, messages and documents use standard terminology that readers can search for and understand.</summary>
public sealed class ProseTests
{
    private static readonly string[] Patterns =
        ["*.cs", "*.md", "*.sh", "*.yaml", "*.yml", "*.proto", "*.js", "*.c", "Makefile", "Dockerfile", "cluster"];

    [Fact]
    public void Comments_messages_and_documents_use_plain_technical_english()
    {
        var findings =
            from file in Patterns.SelectMany(pattern => SourceTree.Files(".", pattern))
            where file.Directory!.Name != "Documents"
            from paragraph in Paragraph.Read(file)
            from phrase in Phrases.Find(paragraph.Text)
            select $"{SourceTree.PathOf(file)}:{paragraph.LineAt(phrase.Position)}: '{phrase.Text}': {phrase.Advice}";

        var found = findings.ToList();
        Assert.True(found.Count == 0, $"{found.Count} unidiomatic phrases:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("// Called by whoever asks.", "whoever")]
    [InlineData("/// <summary>Ends when\n/// <see cref=\"Leader\"/> is\n/// told.</summary>", "is told")]
    [InlineData("throw new IOException(\"the lease of this client could not be had\");", "could not be had")]
    [InlineData("// A comment without such a phrase.", null)]
    [InlineData("// Which timeout applies, and what does the client see?", null)]
    public void Finds_phrases_in_comments_and_messages(string source, string? expected)
    {
        var file = new FileInfo(Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.cs"));
        try
        {
            File.WriteAllText(file.FullName, source, Encoding.UTF8);

            Assert.Equal(expected, Paragraph.Read(file).SelectMany(paragraph => Phrases.Find(paragraph.Text)).SingleOrDefault().Text);
        }
        finally
        {
            file.Delete();
        }
    }
}
