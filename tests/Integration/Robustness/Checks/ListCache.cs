// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Robustness.Tests.Checks;

/// <summary>
/// The keys of a prefix, as a client knows them from a list and the events after it. At the revision in the header of the next list, both
/// must be equal. The first cache is the empty prefix, so a defect that all lists share is found too.
/// </summary>
internal sealed class ListCache(long revision, IEnumerable<Pair> pairs)
{
    private readonly Dictionary<ByteString, Pair> _pairs = pairs.ToDictionary(pair => pair.Key);

    /// <summary>The revision up to which the cache has all changes.</summary>
    public long Revision { get; private set; } = revision;

    /// <summary>Checks that a list is whole and in order.</summary>
    /// <returns>The violation, or null.</returns>
    public static string? CheckShape(RangeResponse list) =>
        list.Header is null ? $"a list of {list.Kvs.Count} keys has ended without a header or an error"
        : list.More || list.Count != list.Kvs.Count ? $"a list has ended after {list.Kvs.Count} of {list.Count} keys, without an error"
        : list.Kvs.Zip(list.Kvs.Skip(1)).Any(two => two.First.Key.Span.SequenceCompareTo(two.Second.Key.Span) >= 0)
            ? "the keys of a list are repeated or out of order"
        : null;

    /// <summary>Applies events or a progress notification, but nothing after the given revision.</summary>
    public void Apply(WatchResponse message, long lastRevision)
    {
        foreach (var change in message.Events.Where(change => change.Kv.ModRevision <= lastRevision))
        {
            if (change.Type == Event.Types.EventType.Put)
                _pairs[change.Kv.Key] = change.Kv;
            else
                _pairs.Remove(change.Kv.Key);
        }

        if (!message.Created)
            Revision = Math.Clamp(message.Events.LastOrDefault()?.Kv.ModRevision ?? message.Header.Revision, Revision, lastRevision);
    }

    /// <summary>Compares the cache with a later list, once it has followed the changes up to that list's revision.</summary>
    /// <returns>The violation, or null.</returns>
    public string? Compare(RangeResponse list)
    {
        if (list.Header.Revision != Revision)
            return $"a list names revision {list.Header.Revision}, but the client has already seen revision {Revision}";

        var listed = list.Kvs.ToDictionary(pair => pair.Key);
        var key = _pairs.Keys.Union(listed.Keys)
            .FirstOrDefault(key => !Equals(_pairs.GetValueOrDefault(key), listed.GetValueOrDefault(key)));
        return key is null ? null
            : $"at revision {Revision}, the cache has {key.ToStringUtf8()} {Describe(_pairs.GetValueOrDefault(key))}, but the list has it "
                + Describe(listed.GetValueOrDefault(key));
    }

    private static string Describe(Pair? pair) =>
        pair is null ? "as deleted" : $"from revision {pair.ModRevision} with {pair.Value.Length} bytes";
}
