// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Standby;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Measures the cost of a write, mainly the memory for the live key-value pairs that it replaces, deletes or returns. A large value counts
/// only if it is returned or written again. Deleted keys and the state of caches and files do not count.
/// A summary provides the size of a deleted range. Any other measurement is a scan, which stops at the limit.
/// </summary>
public sealed class WriteFootprint
{
    /// <summary>
    /// A replaced pair is in the transaction, the batch and the write buffer. A returned pair is in the response, its encoded form and
    /// the leader's message to the proposer.
    /// </summary>
    private const int Copies = 3;

    /// <summary>The key of a replaced pair also occurs twice in its new version, and once in the index of its lease.</summary>
    private const int KeyRepetitions = 3;

    /// <summary>The memory for the table entries and the event of one pair, in bytes.</summary>
    private const int OverheadBytes = 600;

    /// <summary>The time for deleting a key, which takes longer than replacing or reading it.</summary>
    private const int KeyMicroseconds = 20;

    /// <summary>The time for visiting a record, which may belong to a deleted key.</summary>
    private const int RecordMicroseconds = 2;

    private readonly IStateReader _reader;
    private readonly StoreState _state;
    private readonly WriteLimits _limits;
    private readonly KeySummary? _summary;
    private (long Bytes, long Keys) _total;
    private long _diskBytes;
    private Dictionary<ByteString, int>? _keptValues;

    private WriteFootprint(IStateReader reader, StoreState state, WriteLimits limits, KeySummary? summary) =>
        (_reader, _state, _limits, _summary) = (reader, state, limits, summary is { IsComplete: true } ? summary : null);

    /// <summary>A compared value does not stay in memory, but loading it takes time, which <see cref="IsExpensive"/> has to see.</summary>
    private bool LoadsComparedValues { get; init; }

    /// <summary>Whether only the disk space is of interest, for which the reads of a transaction do not matter.</summary>
    private bool SkipsReads => _limits is { Bytes: long.MaxValue, Keys: null };

    private bool IsExceeded => _total.Bytes > _limits.Bytes || _total.Keys > _limits.Keys || _diskBytes > _limits.DiskBytes;

    /// <summary>Whether the write is within the limits even if all pairs that it can hold have the maximum size.</summary>
    public static bool AlwaysFits(Command command, WriteLimits limits, int pairBytesMax) =>
        command.Put is not null || (limits.Keys is null && command.Txn is { } txn
            && limits.Bytes / Copies / pairBytesMax >= RequestShape.Operations(txn).Sum(operation => operation switch
            {
                { RequestPut: { } put } => (put.IgnoreValue ? 2 : 1) + (put.PrevKv ? 1 : 0),
                { RequestDeleteRange: { RangeEnd.IsEmpty: true } delete } => 1 + (delete.PrevKv ? 1 : 0),
                { RequestRange: { } range } when range.RangeEnd.IsEmpty || RangeQuery.KeepsOnlyFirst(range) => 1,
                { RequestRange: { } range } => RangeQuery.GetPairsMax(range),
                _ => double.PositiveInfinity,
            }));

    /// <param name="summary">Must be null during a conversion, because it does not show which large values have been moved.</param>
    internal static WriteCost Measure(Command command, IStateReader reader, StoreState state, WriteLimits limits, KeySummary? summary)
    {
        var footprint = new WriteFootprint(reader, state, limits, summary);
        footprint.Add(command);
        return new(command.CalculateSize(), footprint._diskBytes, footprint._total.Bytes, footprint._total.Keys, footprint._keptValues);
    }

    /// <summary>
    /// Whether the write exceeds the limits or needs a long scan, for example of deleted keys. The result differs between members, so it
    /// may decide where and when the write runs, but never whether it succeeds.
    /// </summary>
    internal static bool IsExpensive(Command command, IStateReader reader, StoreState state, WriteLimits limits) =>
        !RequestShape.TouchesFewKeys(command) && EstimateWork(command, reader, state, limits, reportsMax: 0) is null;

    /// <summary>Returns a generous estimate of the time for applying a write, or null if it exceeds the limits.</summary>
    /// <param name="reportsMax">The length of the scan, in reports of a <see cref="MeteredReader"/>.</param>
    internal static TimeSpan? EstimateWork(Command command, IStateReader reader, StoreState state, WriteLimits limits, int reportsMax)
    {
        try
        {
            var metered = new MeteredReader(reader, new WorkObserver(() =>
            {
                if (--reportsMax < 0)
                    throw new LongScanException();
            }));
            var footprint = new WriteFootprint(metered, state, limits, summary: null) { LoadsComparedValues = true };
            footprint.Add(command);
            return footprint.IsExceeded
                ? null
                : TimeSpan.FromMicroseconds((KeyMicroseconds * footprint._total.Keys) + (RecordMicroseconds * metered.Cost));
        }
        catch (LongScanException)
        {
            return null;
        }
    }

    private void Add(Command command)
    {
        if (command.Put is { } put)
        {
            AddReplaced(put.Key, ByteString.Empty, put.PrevKv, isRewritten: put.IgnoreValue);
        }
        else if (command.DeleteRange is { } delete)
        {
            AddReplaced(delete.Key, delete.RangeEnd, delete.PrevKv);
        }
        else if (command.Txn is { } txn)
        {
            // The transaction can read its own puts, which are not in the store yet.
            _total.Bytes = (long)Copies * txn.CalculateSize() * Math.Max(0, RangeOverlap.OfReads(txn) - 1);
            Add(txn);
        }
        else if (command.Standby?.Changes is { } changes)
        {
            Add(changes);
        }
        else if (command.LeaseRevoke is { } revoke)
        {
            Add(revoke);
        }
        else if (OperationTraits.Of(command).Cost == OperationCost.Measured)
        {
            throw new NotSupportedException($"{nameof(WriteFootprint)} cannot measure the operation {command.OperationCase}.");
        }
    }

    private void Add(LeaseRevokeRequest revoke)
    {
        if (TryAddWithAnyValues(revoke.ID))
            return;
        foreach (var key in LeaseTable.Keys(_reader, revoke.ID).TakeWhile(_ => !IsExceeded))
            AddReplaced(UnsafeByteOperations.UnsafeWrap(key), ByteString.Empty, isReturned: false);
    }

    /// <summary>The staged parts of a revision are loaded and written again when its last part arrives.</summary>
    private void Add(SourceChanges changes)
    {
        var parts = StagedChanges.ReadParts(_reader).Concat(changes.Revisions.Select(static part => part.Changes));
        foreach (var pair in parts.SelectMany(static part => part).Select(static change => change.Kv ?? new()).TakeWhile(_ => !IsExceeded))
        {
            _total.Bytes += Copies * (pair.Key.Length + pair.Value.Length);
            _diskBytes += pair.Value.Length;
            AddReplaced(pair.Key, ByteString.Empty, isReturned: false);
        }
    }

    /// <summary>Saves a lookup for each key of a lease. In format 5, only small values count, so their maximum size is a bound.</summary>
    private bool TryAddWithAnyValues(long lease)
    {
        if (_summary is null || !_state.SeparatesValues)
            return false;

        var bound = new WriteFootprint(_reader, _state, _limits, _summary);
        foreach (var key in LeaseTable.Keys(_reader, lease).TakeWhile(_ => !bound.IsExceeded))
            bound.AddReplaced(RangeTotals.Of(key.Length, StoredPair.InlineBytesMax), wholeCopies: 0);
        if (!bound.IsExceeded)
            (_total, _diskBytes) = (bound._total, bound._diskBytes);
        return !bound.IsExceeded;
    }

    /// <summary>Adds the larger branch, because pending writes can still change the result of the comparisons.</summary>
    private void Add(TxnRequest request)
    {
        foreach (var compare in request.Compare.Where(_ => !SkipsReads))
        {
            var isTimed = compare.Target == Compare.Types.CompareTarget.Value && LoadsComparedValues;
            AddPairs(compare.Key, compare.RangeEnd, _state.Revision, isTimed ? long.MaxValue : 0, pair =>
            {
                LargeValues.ValueOf(_reader, pair);
                return 0;
            });
        }
        var before = _total;
        Add(request.Success);
        (var success, _total) = (_total, IsExceeded ? _total : before);
        Add(request.Failure);
        _total = (Math.Max(success.Bytes, _total.Bytes), Math.Max(success.Keys, _total.Keys));
    }

    private void Add(IEnumerable<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            if (operation.RequestPut is { } put)
                AddReplaced(put.Key, ByteString.Empty, put.PrevKv, isRewritten: put.IgnoreValue);
            else if (operation.RequestDeleteRange is { } delete)
                AddReplaced(delete.Key, delete.RangeEnd, delete.PrevKv);
            else if (operation.RequestRange is { } range && !SkipsReads)
                AddReturned(range);
            else if (operation.RequestTxn is { } nested)
                Add(nested);
        }
    }

    private void AddReplaced(ByteString key, ByteString end, bool isReturned, bool isRewritten = false)
    {
        var wholeCopies = (isReturned ? 1 : 0) + (isRewritten ? 1 : 0);
        if (_summary is null || end.IsEmpty)
        {
            AddPairs(key, end, _state.Revision, long.MaxValue, pair =>
            {
                if (isRewritten)
                {
                    (_keptValues ??= [])[key] = pair.ValueLength;
                    _diskBytes += pair.ValueLength;
                }

                return CountReplaced(RangeTotals.Of(pair), pair.IsReference ? 0 : pair.ValueLength, wholeCopies);
            });
        }
        else if (!IsExceeded)
        {
            AddReplaced(_summary.Measure(_reader, key, end), wholeCopies);
        }
    }

    private void AddReplaced(RangeTotals pairs, int wholeCopies)
    {
        var bytes = CountReplaced(pairs, _state.SeparatesValues ? pairs.SmallValueBytes : pairs.ValueBytes, wholeCopies);
        _total = (_total.Bytes + bytes, _total.Keys + pairs.Keys);
    }

    /// <summary>Adds the disk space, and returns the memory.</summary>
    private long CountReplaced(RangeTotals pairs, long inlineBytes, int wholeCopies)
    {
        _diskBytes += (WriteCost.PairOverheadBytes * pairs.Keys) + (KeyRepetitions * pairs.KeyBytes) + inlineBytes;
        return SizeOf(pairs, inlineBytes) + (Copies * KeyRepetitions * pairs.KeyBytes) + (wholeCopies * SizeOf(pairs, pairs.ValueBytes));
    }

    private void AddReturned(RangeRequest request)
    {
        // Pending writes can reach a future revision, but a compacted one is always rejected.
        var revision = request.Revision > 0 ? Math.Min(request.Revision, _state.Revision) : _state.Revision;
        if (revision < _state.CompactedRevision)
            return;
        var largest = 0L;
        AddPairs(request.Key, request.RangeEnd, revision, RangeQuery.GetPairsMax(request), pair =>
        {
            var bytes = RangeQuery.PassesFilters(request, pair)
                ? SizeOf(RangeTotals.Of(pair), RangeQuery.NeedsValues(request) ? pair.ValueLength : 0)
                : 0;
            var growth = Math.Max(0, bytes - largest);
            largest += growth;
            return RangeQuery.KeepsOnlyFirst(request) ? growth : bytes;
        });
    }

    /// <param name="pairsMax">The number of pairs that stay in memory. Further pairs only count as keys.</param>
    private void AddPairs(ByteString key, ByteString end, long revision, long pairsMax, Func<StoredPair, long> getBytes)
    {
        var range = new KeyRange(key, end);
        if (range.IsEmpty || !NeedsNextPair())
            return;
        if (range.IsSingleKey)
        {
            if (PairLookup.TryGetAt(_reader, range.First, revision, _state.Revision, out var pair))
                AddPair(pair.Span);
            return;
        }
        using var scan = RangeQuery.Scan(_reader, range, revision, _state.Revision);
        while (NeedsNextPair() && scan.MoveNext())
            AddPair(scan.Pair);

        bool NeedsNextPair() => !IsExceeded && (pairsMax > 0 || _limits.Keys is not null);

        void AddPair(ReadOnlySpan<byte> pair) => _total = (_total.Bytes + (pairsMax-- > 0 ? getBytes(new(pair)) : 0), _total.Keys + 1);
    }

    private static long SizeOf(RangeTotals pairs, long valueBytes) =>
        (OverheadBytes * pairs.Keys) + (Copies * (pairs.KeyBytes + valueBytes));

    private sealed class LongScanException : Exception;
}
