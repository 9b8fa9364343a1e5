// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.KeyValue.Reading;

/// <summary>
/// The pairs of a sorted response. While the range is scanned, a heap keeps the best pairs within the limit, with the worst of them on top.
/// Large values stay in the store, unless the request sorts by value. Equal pairs remain in ascending key order, even if the sort order is
/// descending.
/// </summary>
internal sealed class SortedPairs
{
    /// <summary>
    /// The amount of sorting work between progress reports. Each comparison costs 1, plus 1 for every <see cref="BytesPerComparison"/>
    /// bytes of value data.
    /// </summary>
    private const long ReportInterval = 65_536;

    private const int BytesPerComparison = 1_024;

    private readonly RangeRequest _request;
    private readonly IReadObserver? _read;
    private readonly long? _indexValueBytesMax;
    private Entry[] _entries = [];
    private long _heldBytes;
    private long _reportedBytes;
    private long _comparisonCost;

    private SortedPairs(RangeRequest request, IReadObserver? read, long? indexValueBytesMax) =>
        (_request, _read, _indexValueBytesMax) = (request, read, indexValueBytesMax);

    public long Count { get; private set; }

    public bool More { get; private set; }

    /// <summary>The length of each pair in the response.</summary>
    public IEnumerable<int> Lengths => _entries.Select(static entry => entry.Length);

    private bool IsByValue => _request.SortTarget == SortTarget.Value;

    /// <summary>Sorts the pairs of a response that is built at once. The observer learns of the size of that response.</summary>
    public static SortedPairs ForResponse(RangeWalk candidates, IStateReader reader, RangeRequest request, IReadObserver? read) =>
        new SortedPairs(request, read, indexValueBytesMax: null).Sort(candidates, reader);

    /// <summary>Sorts the pairs of a response that is read in parts. The observer learns only of the size of this index.</summary>
    /// <param name="valueBytesMax">Up to this size, the index keeps small values, to save looking them up again.</param>
    public static SortedPairs ForList(
        RangeWalk candidates, IStateReader reader, RangeRequest request, IReadObserver? read, long valueBytesMax) =>
        new SortedPairs(request, read, valueBytesMax).Sort(candidates, reader);

    /// <param name="reader">Can belong to a later view than the one that was sorted.</param>
    public IResponseScan Walk(IStateReader reader, long revision, long current, ListPosition from = default) =>
        new Scan(this, reader, revision, current, (int)from.Returned - 1);

    private SortedPairs Sort(RangeWalk candidates, IStateReader reader)
    {
        var worstFirst = new PriorityQueue<int, Entry>(Comparer<Entry>.Create((left, right) => Compare(right, left)));
        var limit = _request.Limit > 0 ? _request.Limit : long.MaxValue;
        while (candidates.MoveNext())
        {
            var pair = new StoredPair(candidates.Pair);
            var entry = new Entry(RankOf(pair, candidates.Count), candidates.Count, RangeQuery.LengthInResponse(_request, pair));
            if (IsByValue)
                entry = entry with { Pair = pair.IsReference ? LargeValues.Load(reader, pair.ValuePosition) : candidates.Pair.ToArray() };

            var isFull = worstFirst.Count == limit;
            if (isFull && worstFirst.TryPeek(out _, out var worst))
            {
                More = true;
                if (Compare(entry, worst) > 0)
                    continue;
                _heldBytes -= worstFirst.Dequeue();
            }

            entry = IsByValue ? entry : Keep(entry, pair, candidates.Pair);
            var bytes = _indexValueBytesMax is null ? Math.Max(entry.Length, entry.Pair.Length) : entry.Pair.Length;
            Report(bytes, isFurtherPair: !isFull);
            worstFirst.Enqueue(bytes, entry);
        }

        (Count, _entries) = (candidates.Count, new Entry[worstFirst.Count]);
        while (worstFirst.TryDequeue(out _, out var last))
            _entries[worstFirst.Count] = last;
        return this;
    }

    private Entry Keep(Entry entry, in StoredPair pair, ReadOnlySpan<byte> stored)
    {
        if (pair.IsReference || (!_request.KeysOnly && _heldBytes + stored.Length <= (_indexValueBytesMax ?? long.MaxValue)))
            return entry with { Pair = stored.ToArray() };
        var withoutValue = new byte[pair.LengthWithoutValue];
        pair.EncodeWithoutValue(withoutValue);
        return entry with { Pair = withoutValue, NeedsLookup = withoutValue.Length < entry.Length };
    }

    /// <summary>A pair that replaces another one needs memory only if the heap becomes larger than it has ever been.</summary>
    private void Report(int bytes, bool isFurtherPair)
    {
        _heldBytes += bytes;
        if (!isFurtherPair && _heldBytes <= _reportedBytes)
            return;
        _read?.OnPart((int)(_heldBytes - _reportedBytes));
        _reportedBytes = _heldBytes;
    }

    private long RankOf(in StoredPair pair, long keyOrder) => _request.SortTarget switch
    {
        SortTarget.Version => pair.Version,
        SortTarget.Create => pair.CreateRevision,
        SortTarget.Mod => pair.ModRevision,
        _ => keyOrder,
    };

    /// <summary>Returns a negative number if the left pair comes first in the response.</summary>
    private int Compare(in Entry left, in Entry right)
    {
        _comparisonCost += IsByValue ? 1 + (Math.Min(left.Pair.Length, right.Pair.Length) / BytesPerComparison) : 1;
        if (_comparisonCost >= ReportInterval)
        {
            _comparisonCost = 0;
            _read?.OnWork();
        }

        var order = IsByValue
            ? new StoredPair(left.Pair.Span).Value.SequenceCompareTo(new StoredPair(right.Pair.Span).Value)
            : left.Rank.CompareTo(right.Rank);
        return order == 0 ? left.KeyOrder.CompareTo(right.KeyOrder) : _request.SortOrder == SortOrder.Descend ? -order : order;
    }

    /// <param name="Rank">The number by which the request sorts, unless it sorts by value.</param>
    /// <param name="Length">The length of the pair in the response.</param>
    /// <param name="NeedsLookup">Whether <paramref name="Pair"/> lacks a value that the response needs, and has no reference to it.</param>
    private readonly record struct Entry(
        long Rank, long KeyOrder, int Length, ReadOnlyMemory<byte> Pair = default, bool NeedsLookup = false);

    private sealed class Scan(SortedPairs sorted, IStateReader reader, long revision, long current, int index) : IResponseScan
    {
        private ReadOnlyMemory<byte> _pair;

        public ReadOnlySpan<byte> Pair => _pair.Span;

        public ListPosition Position => new() { Returned = index };

        public long Count => sorted.Count;

        public bool More => sorted.More;

        public bool MoveNext()
        {
            if (++index >= sorted._entries.Length)
                return false;
            var entry = sorted._entries[index];
            _pair = entry.Pair;
            if (entry.NeedsLookup && !PairLookup.TryGetAt(reader, new StoredPair(entry.Pair.Span).Key, revision, current, out _pair))
                throw new InvalidDataException($"The history lacks a version at revision {revision}.");
            return true;
        }

        public void Dispose()
        {
        }
    }
}
