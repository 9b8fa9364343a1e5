// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Client.Commands;

/// <summary>Searches the history and presents the result, for both the kubectl plugin and the server's own command.</summary>
public sealed class HistorySearch
{
    private const int ValueBytesShown = 200;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly ListChangesRequest _request;
    private readonly ChangeRuns _runs;
    private ListChangesResponse? _page;

    /// <param name="keys">A single key, or the range of a prefix.</param>
    /// <param name="since">A duration, a time, or null.</param>
    /// <exception cref="FormatException">The time or the limit is invalid.</exception>
    public HistorySearch((ByteString First, ByteString End) keys, string? since, int limit, bool showsValues)
    {
        if (limit is < 1 or >= KeyChanges.LimitMax)
            throw new FormatException($"--limit must be between 1 and {KeyChanges.LimitMax - 1}");

        var listsEach = showsValues || keys.End.IsEmpty;
        _runs = new(listsEach ? null : keys.First is [0] ? 0 : keys.First.Length, limit);
        _request = new() { Key = keys.First, RangeEnd = keys.End, Values = showsValues, Limit = listsEach ? (uint)limit + 1 : 0 };
        if (since is not null)
            _request.SinceUnixMs = new DateTimeOffset(TimeArguments.ParseSince(since, DateTime.UtcNow)).ToUnixTimeMilliseconds();
    }

    public IEnumerable<ChangeLine> Lines => _runs.Lines;

    /// <summary>Whether the search has ended before it had a complete result.</summary>
    public bool IsInterrupted => _page is not { NextRevision: 0 } && !_runs.IsComplete;

    private string? OldestTime => TimeArguments.Format(_page?.OldestUnixMs ?? 0);

    /// <summary>Reads pages until the result is complete. After a cancellation, the changes so far are the result.</summary>
    public async Task RunAsync(Func<ListChangesRequest, Task<ListChangesResponse>> read, Action<string> report, CancellationToken stop)
    {
        var (sinceReport, newest) = (Stopwatch.StartNew(), (long?)null);
        while (IsInterrupted)
        {
            try
            {
                _page = await read(_request.Clone()).WaitAsync(stop).ConfigureAwait(false);
            }
            catch (Exception error) when (error is RpcException or OperationCanceledException && stop.IsCancellationRequested)
            {
                return;
            }

            foreach (var change in _page.Changes)
                _runs.Add(change);
            (_request.Revision, newest) = (_page.NextRevision, newest ?? _page.Header.Revision);
            if (IsInterrupted && sinceReport.Elapsed >= ProgressInterval)
            {
                report($"searched {newest - _page.NextRevision} of {newest - _page.OldestRevision} revisions");
                sinceReport.Restart();
            }
        }
    }

    public string ToText()
    {
        var rows = Lines.Select(ToRow).ToList();
        string?[] notes =
        [
            _runs.IsCut ? "There are more changes; raise --limit, or choose a longer prefix." : null,
            IsInterrupted ? "The search was interrupted, so earlier changes are missing." : null,
            _page is null ? null
                : _page.OldestRevision == 1 ? "The history goes back to the first write."
                : $"The history goes back to revision {_page.OldestRevision} ({OldestTime ?? "time unknown"}).",
            Lines.Any(static line => line.Changes.TimeUnixMs == 0)
                ? "The time is unknown for imported writes, and for those of releases that did not record it."
                : null,
            rows is [] ? null
                : Lines.Select(static line => line.Changes.TimeUnixMs).Except([0]).Count() < rows.Count
                    ? "To undo a line and all later changes, roll back to the revision before it."
                    : "To undo a line and all later changes, roll back to its TIME, or to the revision before it.",
        ];
        var table = rows is []
            ? $"No changes{(TimeArguments.Format(_request.SinceUnixMs) is { } since ? $" since {since}" : "")}"
                + (_request.RangeEnd.IsEmpty ? " to this key. For the keys that start with it, add --prefix." : ".")
            : TenantTables.Table(["REVISION", "TIME", "CHANGE", "COUNT", "KEY", _request.Values ? "VALUE" : ""], rows);
        return $"{table}\n\n{string.Join('\n', notes.OfType<string>())}";
    }

    /// <summary>Keys and values are in Base64, as in the JSON of etcd's API.</summary>
    public JsonObject ToJson() => new()
    {
        ["changes"] = new JsonArray([.. Lines.Select(ToJson)]),
        ["more"] = _runs.IsCut || IsInterrupted,
        ["oldestRevision"] = _page?.OldestRevision,
        ["oldestTime"] = OldestTime,
    };

    private static JsonObject ToJson(ChangeLine line)
    {
        var json = new JsonObject
        {
            ["revision"] = line.Changes.Revision,
            ["lastRevision"] = line.LastRevision,
            ["time"] = TimeArguments.Format(line.Changes.TimeUnixMs),
            ["change"] = $"{line.Changes.Kind}",
            ["count"] = line.Changes.Count,
            [line.Changes.IsPrefix ? "prefix" : "key"] = line.Changes.Key.ToBase64(),
        };
        if (line.Changes.HasValue)
            json["value"] = line.Changes.Value.ToBase64();
        return json;
    }

    private static string[] ToRow(ChangeLine line)
    {
        var (changes, value) = (line.Changes, line.Changes.Value);
        return
        [
            changes.Revision == line.LastRevision ? $"{changes.Revision}" : $"{changes.Revision}-{line.LastRevision}",
            TimeArguments.Format(changes.TimeUnixMs) ?? "unknown", $"{changes.Kind}", $"{changes.Count}",
            KeyText.Of(changes.Key.Span) + (changes.IsPrefix ? "*" : ""),
            value.Length > ValueBytesShown ? $"{KeyText.Of(value.Span[..ValueBytesShown])}..." : KeyText.Of(value.Span),
        ];
    }
}
