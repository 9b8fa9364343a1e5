// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Raft.Operator.Plugin.Runtime;
using Raft.Protocol;

namespace Raft.Operator.Plugin.Commands;

/// <summary>The matching audit lines in the logs of one member, and the period that those logs cover.</summary>
/// <param name="limit">Only this many of the newest lines are kept.</param>
internal sealed class MemberAudit(string name, AuditFilter filter, int limit)
{
    private readonly Queue<JsonNode> _lines = [];
    private bool _isRunning;

    public string Name => name;

    public IEnumerable<JsonNode> Lines => _lines;

    /// <summary>The number of matching lines, including those beyond the limit.</summary>
    public int Matches { get; private set; }

    /// <summary>The start of the log that continues until now, or null if there is none.</summary>
    public DateTime? CoveredSince { get; private set; }

    /// <summary>Describes the places at which lines are, or may be, missing.</summary>
    public List<string> Gaps { get; } = [];

    /// <summary>Reads the log of one container, in which the kubelet has put a time before each line. Pass the older log first.</summary>
    public async Task ReadAsync(TextReader log, CancellationToken stop)
    {
        var (earlier, wasRunning) = (CoveredSince, _isRunning);
        (CoveredSince, _isRunning) = (null, true);
        while (await log.ReadLineAsync(stop) is { } text)
        {
            if (text.Split(' ', 2) is not [var stamp, var rest]
                || !DateTime.TryParse(stamp, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var time))
            {
                continue;
            }

            CoveredSince ??= time;
            if (Parse(rest) is not { } line)
                continue;

            // Without this line, the kubelet has rotated the log, and a part is missing after the earlier container's.
            if ((string?)line["method"] == "Member/Start" && earlier is not null)
            {
                CoveredSince = earlier;
                if (wasRunning && !(time < filter.Since))
                    Gaps.Add($"{name} has no stop before its start at {TimeText.Format(time)}, so lines may be missing");
            }

            Add(line);
        }
    }

    private static JsonNode? Parse(string text)
    {
        try
        {
            return text.StartsWith(AuditText.LineStart, StringComparison.Ordinal) ? JsonNode.Parse(text) : null;
        }
        catch (JsonException)
        {
            return null; // a member was killed while it wrote this line
        }
    }

    private void Add(JsonNode line)
    {
        _isRunning &= (string?)line["method"] != "Member/Stop";
        if (line["dropped"] is JsonObject dropped && !(AuditFilter.TimeOf(line) < filter.Since))
        {
            var counts = dropped.Where(static count => (long)count.Value! > 0).Select(static count => $"{count.Value} ({count.Key})");
            Gaps.Add($"{name} dropped lines from {TimeText.Format(AuditFilter.TimeOf(line, "since"))} on: {string.Join(", ", counts)}");
        }

        if (!filter.Matches(line))
            return;

        Matches++;
        _lines.Enqueue(line);
        if (_lines.Count > limit)
            _lines.Dequeue();
    }
}
