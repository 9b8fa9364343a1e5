// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;

namespace Raft.Architecture.Tests.Documents;

/// <summary>
/// Phrases that the documentation of etcd, Kubernetes, PostgreSQL and .NET does not use, each with advice. A match usually indicates a
/// missing subject or a nonstandard term, so rewrite the whole sentence rather than just the phrase.
/// </summary>
internal static class Phrases
{
    private static readonly (string Pattern, string Advice)[] All =
    [
        (@"(?<=^|[.:;,(] ?)(?:what|who|whom) (?!if\b|about\b|to\b|do(?:es)?\b|is this\b)\w+(?![^.!?]*\?)|\b(?:whoever|whatever|whomever)\b",
            "name the subject, for example 'the caller', 'the pending proposals' or 'the requested range'"),
        (@"\b(?:for|of|by|to|with|from|than|as|and|holds|tells|does|knows|says|keeps|takes|has|gives|costs|needs|finds|sees) (?:what|whom)\b(?![^.!?]*\?)",
            "name the object, for example 'the received entries'"),
        (@"\b(?:nobody|somebody|everybody|anybody|no one)\b", "name the component, for example 'no member' or 'another client'"),
        (@"\b(?:is|are|was|were|be|been) told\b|\btells? (?:it|them|the|its|whether|how|which|so)\b",
            "programs notify, report, return or send"),
        (@"\bany more\b", "write 'no longer'"),
        (@"\banew\b|\bagain and again\b|\bof late\b", "write 'again', 'repeatedly' or 'recently'"),
        (@"\bso (?:many|much|long|few)\b(?! (?:that|as)\b)", "name the number and its unit"),
        (@"\b(?:takes?|took|taking) (?:too )?long\b", "write 'slow' or 'expensive', or name the limit"),
        (@"\bbesides?\b", "write 'next to', 'in addition to' or 'concurrently'"),
        (@"\bon (?:its|the|their) way\b|\bunder way\b", "write 'in flight' or 'in progress'"),
        (@"\b(?:stands?|stood|lies|lay|lie) (?:in|at|on|behind|before|beside|there|with|under|between|outside|for)\b",
            "write 'is', 'is stored' or 'means'"),
        (@"\b(?:that|what|all|than) there (?:is|are|was|were)\b|\bcomes? into being\b",
            "name the thing, or write 'exists' or 'is created'"),
        (@"\b(?:is|are|was|were) to (?:be|have|wait|show|go|come|keep|hold|make|take|give)\b", "write 'must' or 'should'"),
        (@"\b(?:finds?|has|have|had|takes?|gives?|needs?|leaves?|makes?|no|more|free|enough) room\b",
            "write 'capacity', 'space' or 'budget'"),
        (@"\bthe past\b|\bread(?:s|ing)? up on\b", "write 'history' or 'earlier revisions'"),
        (@"\b(?:is|was|are|were) asked (?:for|by|whether)\b|\bwho asks\b", "write 'requested' or 'the caller'"),
        (@"\bas good as\b|\bnext to (?:nothing|no)\b|\bhardly\b", "write 'almost' or 'rarely'"),
        (@"^(?:Null|False|True|None|Zero|Nothing|Empty): ", "write a sentence, for example 'Null if the key does not exist.'"),
        (@"\b(?:could|can|cannot|may|might) (?:not )?be had\b|\bto be had\b", "write 'available' or 'unavailable'"),
    ];

    private static readonly Regex Any = new(
        string.Join('|', All.Select((phrase, index) => $"(?<p{index}>{phrase.Pattern})")),
        RegexOptions.IgnoreCase | RegexOptions.Compiled | RegexOptions.CultureInvariant);

    /// <summary>Returns the position, text and advice for each discouraged phrase in a paragraph.</summary>
    public static IEnumerable<(int Position, string Text, string Advice)> Find(string paragraph) =>
        from Match match in Any.Matches(paragraph)
        let index = Enumerable.Range(0, All.Length).First(index => match.Groups[$"p{index}"].Success)
        select (match.Index, match.Value.Trim(), All[index].Advice);
}
