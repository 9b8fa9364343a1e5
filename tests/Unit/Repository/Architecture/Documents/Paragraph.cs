// SPDX-License-Identifier: Apache-2.0

using System.Text;
using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

/// <summary>
/// A unit of prose: a comment, a message in a string literal, or a paragraph or table cell in a document. Its lines are joined, so that a
/// search also finds phrases that continue on the next line.
/// </summary>
internal sealed partial class Paragraph
{
    private readonly StringBuilder _text = new();
    private readonly List<(int Position, int Line)> _lines = [];

    public string Text => _text.ToString();

    /// <summary>Returns the source line number for an offset in the text.</summary>
    public int LineAt(int position) => _lines.FindLast(line => line.Position <= position).Line;

    public static IReadOnlyList<Paragraph> Read(FileInfo file)
    {
        var lines = File.ReadAllLines(file.FullName);
        return file.Extension switch
        {
            ".md" => ReadMarkdown(lines),
            ".cs" => [.. ReadComments(lines, SlashComment()), .. ReadMessages(lines)],
            ".js" or ".c" or ".proto" => ReadComments(lines, SlashComment()),
            _ => ReadComments(lines, HashComment()),
        };
    }

    private static List<Paragraph> ReadMarkdown(string[] lines)
    {
        var (found, isCode) = (new Builder(), false);
        for (var number = 1; number <= lines.Length; number++)
        {
            var line = lines[number - 1].Trim();
            if (line.StartsWith("```", StringComparison.Ordinal))
                isCode = !isCode;
            var text = line.Trim('#', ' ', '*', '-', '>');
            if (isCode || text.Length == 0 || line.StartsWith("```", StringComparison.Ordinal) || line.StartsWith('#'))
                found.End();
            if (isCode || line.StartsWith("```", StringComparison.Ordinal))
                continue;
            foreach (var cell in line.StartsWith('|') ? text.Split('|') : [text])
            {
                found.Add(number, Code().Replace(cell, "code"));
                if (line.StartsWith('|'))
                    found.End();
            }
        }

        return found.Paragraphs;
    }

    private static List<Paragraph> ReadComments(string[] lines, Regex comment)
    {
        var found = new Builder();
        for (var number = 1; number <= lines.Length; number++)
        {
            if (comment.Match(lines[number - 1]) is not { Success: true } match)
            {
                found.End();
                continue;
            }

            // A trailing comment starts a new paragraph: it does not continue the comment on the previous line.
            if (match.Index > 0 || !match.Groups["own"].Success)
                found.End();
            var parts = BlockTag().Split(Reference().Replace(match.Groups["text"].Value, "${name}"));
            for (var part = 0; part < parts.Length; part++)
            {
                if (part > 0)
                    found.End();
                found.Add(number, Tag().Replace(parts[part], ""));
            }
        }

        return found.Paragraphs;
    }

    private static List<Paragraph> ReadMessages(string[] lines)
    {
        var found = new Builder();
        for (var number = 1; number <= lines.Length; number++)
        {
            if (lines[number - 1].TrimStart().StartsWith("//", StringComparison.Ordinal))
                continue;
            foreach (Match message in Literal().Matches(lines[number - 1]))
            {
                found.End();
                if (message.Value.Count(character => character == ' ') > 2)
                    found.Add(number, message.Value[1..^1]);
            }
        }

        return found.Paragraphs;
    }

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex Code();

    [GeneratedRegex(@"^\s*(?<own>)//+!?(?<text>.*)$|(?<=\S.*\s)// (?<text>.*)$")]
    private static partial Regex SlashComment();

    [GeneratedRegex(@"^\s*(?<own>)#+(?!!)(?<text>.*)$|(?<=\S.*\s)# (?<text>.*)$")]
    private static partial Regex HashComment();

    [GeneratedRegex("</?(summary|remarks|param|returns|exception|para|item|list|description|example|code|typeparam)\\b[^>]*>")]
    private static partial Regex BlockTag();

    [GeneratedRegex("<[a-z]+ (cref|langword|href|name)=\"([^\"]*[.:])?(?<name>[^\".:]*)\" ?/>")]
    private static partial Regex Reference();

    [GeneratedRegex("</?[a-zA-Z][^>]*>")]
    private static partial Regex Tag();

    [GeneratedRegex("\"(?:[^\"\\\\]|\\\\.)*\"")]
    private static partial Regex Literal();

    private sealed class Builder
    {
        private Paragraph _current = new();

        public List<Paragraph> Paragraphs { get; } = [];

        public void Add(int line, string text)
        {
            text = text.Trim();
            if (text.Length == 0)
                return;
            if (_current._lines.Count == 0)
                Paragraphs.Add(_current);
            else
                _current._text.Append(' ');
            _current._lines.Add((_current._text.Length, line));
            _current._text.Append(text);
        }

        public void End() => _current = new Paragraph();
    }
}
