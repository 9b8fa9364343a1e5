// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Raft.Client.Reading;
using Raft.Operator.Plugin.Runtime;
using Raft.Protocol;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Selects lines of the audit log. A line must meet all conditions that are set.</summary>
internal sealed record AuditFilter
{
    public KeyInterval? Keys { get; init; }

    public string? User { get; init; }

    public DateTime? Since { get; init; }

    public DateTime? Until { get; init; }

    /// <summary>Selects the calls that have created these revisions, and not those that have merely seen them.</summary>
    public (long First, long Last)? Revisions { get; init; }

    /// <summary>Parses a key or a prefix, in which bytes may be escaped as in the log.</summary>
    public static KeyInterval ParseKeys(string text, bool isPrefix)
    {
        var key = ByteString.CopyFrom(AuditText.Parse(text).Bytes);
        return new(key, !isPrefix ? KeyInterval.After(key)
            : key.Span.TrimEnd(byte.MaxValue) is [.. var start, var last] ? ByteString.CopyFrom([.. start, (byte)(last + 1)])
            : KeyInterval.All.End);
    }

    /// <summary>Parses one revision, or a range as <c>history</c> prints it.</summary>
    public static (long First, long Last) ParseRevisions(string text) => Array.ConvertAll(text.Split('-'), ParseNumber) switch
    {
        [> 0 and var only] => (only, only),
        [> 0 and var first, var last] when last >= first => (first, last),
        _ => throw new PluginException($"'{text}' is not a valid --revision; write it as in 57, or 57-60"),
    };

    public static DateTime TimeOf(JsonNode line, string field = "time") => ((DateTime)line[field]!).ToUniversalTime();

    public bool Matches(JsonNode line) =>
        !(TimeOf(line) < Since) && !(TimeOf(line) > Until)
        && (User is null || (string?)line["user"] == User || (string?)line["certificate"] == User)
        && (Revisions is not var (first, last) || (CreatedRevision(line) >= first && CreatedRevision(line) <= last))
        && (Keys is null || line["keys"]?.AsArray().Any(range => Overlaps(Keys, range!)) == true);

    private static long ParseNumber(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static long? CreatedRevision(JsonNode line) => line["changed"] is null ? null : (long?)line["revision"];

    /// <summary>A key that was cut may continue in any way, so it counts as a prefix.</summary>
    private static bool Overlaps(KeyInterval keys, JsonNode range)
    {
        var start = AuditText.Parse((string)range["key"]!);
        var (end, isCut) = (string?)range["end"] is { } text ? AuditText.Parse(text) : start.IsCut ? start : ([.. start.Bytes, 0], false);
        var startsInTime = keys.End.Span is [0] || start.Bytes.AsSpan().SequenceCompareTo(keys.End.Span) < 0;
        return startsInTime && (end is [0] || keys.Start.Span.SequenceCompareTo(end) < 0 || (isCut && keys.Start.Span.StartsWith(end)));
    }
}
