// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Requests;

/// <summary>The keys that a transaction deletes. Additions and lookups take logarithmic time.</summary>
internal sealed class DeletedKeys(IComparer<ByteString> order)
{
    private readonly HashSet<ByteString> _keys = new(KeyComparer.Instance);

    /// <summary>Non-overlapping, non-adjacent ranges, sorted by start key.</summary>
    private readonly SortedSet<Span> _ranges = new(Comparer<Span>.Create((left, right) => order.Compare(left.Start, right.Start)));

    /// <summary>The smallest start key of any open-ended range.</summary>
    private ByteString? _openStart;

    public void Add(DeleteRangeRequest delete)
    {
        if (delete.RangeEnd.IsEmpty)
            _keys.Add(delete.Key);
        else if (delete.RangeEnd is [0])
            AddOpen(delete.Key);
        else
            AddRange(delete.Key, delete.RangeEnd);
    }

    public void Add(DeletedKeys other)
    {
        _keys.UnionWith(other._keys);
        foreach (var range in other._ranges)
            AddRange(range.Start, range.End);
        if (other._openStart is { } start)
            AddOpen(start);
    }

    /// <summary>Whether the key is covered by a single-key delete or a bounded range delete.</summary>
    public bool Contains(ByteString key) =>
        _keys.Contains(key) || (LastStartingAtOrBefore(key) is { } range && order.Compare(key, range.End) < 0);

    /// <summary>Whether the key is covered by an open-ended range delete.</summary>
    public bool OpenRangeContains(ByteString key) => _openStart is { } start && order.Compare(start, key) <= 0;

    private void AddOpen(ByteString start)
    {
        if (_openStart is null || order.Compare(start, _openStart) < 0)
            _openStart = start;
    }

    private void AddRange(ByteString start, ByteString end)
    {
        if (order.Compare(start, end) >= 0)
            return;
        // Merge all overlapping or adjacent ranges. Each range is removed at most once, so the amortized time remains logarithmic.
        while (LastStartingAtOrBefore(end) is { } range && order.Compare(range.End, start) >= 0)
        {
            if (order.Compare(range.Start, start) < 0)
                start = range.Start;
            if (order.Compare(range.End, end) > 0)
                end = range.End;
            _ranges.Remove(range);
        }

        _ranges.Add(new(start, end));
    }

    private Span? LastStartingAtOrBefore(ByteString key) =>
        _ranges.Count == 0 ? null : _ranges.GetViewBetween(new(ByteString.Empty, ByteString.Empty), new(key, key)).Max;

    /// <summary>A range with an inclusive start and an exclusive end.</summary>
    private sealed record Span(ByteString Start, ByteString End);
}
