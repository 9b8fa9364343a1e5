// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using Raft.World.Checks;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Simulation.Checks;

/// <summary>Builds a cache from one list and the events after it, and checks the list and the cache against the history.</summary>
/// <param name="range">The request for the first page.</param>
/// <param name="oldestRevision">The latest revision that any client had seen before the list began.</param>
internal sealed class ListChecker(ReferenceStore history, RangeRequest range, long oldestRevision)
{
    private readonly Dictionary<ByteString, Pair> _cache = [];

    /// <summary>The revision up to which the cache has all changes, or 0 before the first page.</summary>
    public long Revision { get; private set; }

    /// <summary>The member that has responded last.</summary>
    public MemberId? Member { get; set; }

    public WatchCreateRequest ToWatchRequest() => new() { Key = range.Key, RangeEnd = range.RangeEnd, StartRevision = Revision + 1 };

    public void OnPage(RangeRequest request, RangeResponse page)
    {
        Revision = Revision == 0 ? page.Header.Revision : Revision;
        var remaining = history.ReadAt(Revision, request.Key, request.RangeEnd);
        var expected = request.Limit > 0 ? remaining.Take((int)request.Limit).ToList() : remaining;
        Verify(
            page.Kvs.SequenceEqual(expected),
            $"a list of revision {Revision} has {Describe(page.Kvs)}, but the store had {Describe(expected)}");
        Verify(
            (page.Count, page.More) == (remaining.Count, expected.Count < remaining.Count),
            $"a page of {page.Kvs.Count} keys counts {page.Count}{(page.More ? " and has more" : "")}, but {remaining.Count} remain");
        foreach (var pair in page.Kvs)
            _cache.Add(pair.Key, pair);
    }

    public void OnError(StoreError error) => Verify(
        error == StoreError.Compacted && history.CompactedRevision > Math.Max(oldestRevision, Revision),
        $"a list fails with '{error.Message}', although the store is compacted only at {history.CompactedRevision}");

    /// <summary>Called for a message with events, or for a progress notification.</summary>
    public void OnEvents(WatchMessage message)
    {
        foreach (var change in message.Events.SelectMany(static field => WatchResponse.Parser.ParseFrom(field).Events))
        {
            if (change.Type == Event.Types.EventType.Put)
                _cache[change.Kv.Key] = change.Kv;
            else
                _cache.Remove(change.Kv.Key);
        }

        Revision = message.Revision;
    }

    public void CheckCache()
    {
        var expected = history.ReadAt(Revision, range.Key, range.RangeEnd);
        Verify(
            _cache.Count == expected.Count && expected.TrueForAll(pair => pair.Equals(_cache.GetValueOrDefault(pair.Key))),
            $"a cache of revision {Revision} has {Describe(_cache.Values)}, but the store had {Describe(expected)}");
    }

    private void Verify(bool condition, string observation) => SafetyChecker.Verify(condition, SafetyRule.List, observation, Member);

    private static string Describe(IEnumerable<Pair> pairs) =>
        $"[{string.Join(", ", pairs.Select(static pair => $"{pair.Key.ToStringUtf8()}@{pair.ModRevision}"))}]";
}
