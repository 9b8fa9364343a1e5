// SPDX-License-Identifier: Apache-2.0

using System.Runtime.ExceptionServices;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RangeRequest.Types;
using PairMessage = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Executes a range request as etcd does: reads in key order, filters by revision, sorts, and applies the limit last. The count ignores
/// filters and the limit, so a request visits the entire range unless a <see cref="RangeCounter"/> is given.
/// </summary>
internal sealed class RangeQuery
{
    /// <summary>
    /// The amount of sorting work between progress reports. Each comparison costs 1, plus 1 for every <see cref="BytesPerComparison"/>
    /// bytes of value data.
    /// </summary>
    private const long SortReportInterval = 65_536;

    private const int BytesPerComparison = 1_024;

    /// <summary>
    /// The number of keys to scan beyond the limit before using the counter. For smaller ranges, scanning is cheaper.
    /// </summary>
    private const int ScannedKeysMax = 32;

    private readonly RangeRequest _request;
    private readonly long _pairsMax;
    private readonly IReadObserver? _read;
    private readonly ListEncoder? _encoder;
    private readonly List<PairMessage> _pairs = [];

    private readonly bool _keepsOnlyFirst;

    private bool _hasDroppedPairs;
    private ByteString? _nextPage;
    private long _count;
    private long _comparisonCost;

    private RangeQuery(RangeRequest request, IReadObserver? read, ListEncoder? encoder)
    {
        (_request, _read, _encoder) = (request, read, encoder);
        _pairsMax = GetPairsMax(request);
        _keepsOnlyFirst = KeepsOnlyFirst(request);
    }

    /// <param name="counter">Must be null if the reader includes uncommitted changes.</param>
    /// <param name="encoder">Receives the pairs of a list, which the response then lacks.</param>
    public static StoreResult<RangeResponse> Run(
        IStateReader reader, RangeRequest request, long current, long compacted, IReadObserver? read = null,
        RangeCounter? counter = null, ListEncoder? encoder = null)
    {
        if (CheckRevision(request.Revision, current, compacted) is { } error)
            return error;
        var query = new RangeQuery(request, read, encoder);
        query.Read(reader, request.Revision > 0 ? request.Revision : current, current, counter);
        return query.Respond(current);
    }

    /// <summary>Returns an error if the revision is compacted or in the future.</summary>
    public static StoreError? CheckRevision(long revision, long current, long compacted) =>
        revision > current ? StoreError.FutureRevision
        : revision > 0 && revision < compacted ? StoreError.Compacted
        : null;

    public static bool IsFiltered(RangeRequest request) =>
        (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;

    /// <summary>
    /// Whether the request selects the oldest or the newest key, as locks and elections do. Such a request does not need to hold and sort
    /// all key-value pairs.
    /// </summary>
    public static bool KeepsOnlyFirst(RangeRequest request) =>
        request is { Limit: 1, SortTarget: SortTarget.Create, SortOrder: SortOrder.Ascend or SortOrder.Descend };

    public static bool NeedsValues(RangeRequest request) => !request.KeysOnly || request.SortTarget == SortTarget.Value;

    /// <summary>Opens a scan of a range at a revision, in key order.</summary>
    public static IPairScan Scan(IStateReader reader, KeyRange range, long revision, long current) =>
        revision == current ? new CurrentScan(reader, range) : new HistoryScan(reader, range, revision);

    /// <summary>
    /// Returns the number of key-value pairs to read. Filters and sorting need all pairs; otherwise, one pair beyond the limit shows
    /// whether there are more. As in etcd, a sort target without a sort order sorts only the pairs within the limit.
    /// </summary>
    public static long GetPairsMax(RangeRequest request)
    {
        if (request.CountOnly)
            return 0;
        var isInKeyOrder = request.SortOrder == SortOrder.None
            || (request.SortOrder == SortOrder.Ascend && request.SortTarget == SortTarget.Key);
        return IsFiltered(request) || !isInKeyOrder || request.Limit is <= 0 or long.MaxValue ? long.MaxValue : request.Limit + 1;
    }

    private void Read(IStateReader reader, long revision, long current, RangeCounter? counter)
    {
        var range = new KeyRange(_request.Key, _request.RangeEnd);
        if (range.IsSingleKey)
        {
            if (PairLookup.TryGetAt(reader, range.First, revision, current, out var pair))
                Add(reader, pair.Span);
            return;
        }

        if (range.IsEmpty)
            return;
        using var scan = Scan(reader, range, revision, current);
        while (scan.MoveNext())
        {
            Add(reader, _count < _pairsMax ? scan.Pair : default);
            if (counter is not null && _count - ScannedKeysMax >= _pairsMax)
            {
                _count = counter.Count(_request.Key, _request.RangeEnd, revision, scan, _count);
                if (_nextPage is not null)
                    counter.Remember(new(_nextPage, _request.RangeEnd, revision, _count - _request.Limit));
                return;
            }
        }
    }

    private void Add(IStateReader reader, ReadOnlySpan<byte> encoded)
    {
        if (++_count > _pairsMax)
            return;
        var pair = new StoredPair(encoded);
        if (_count == _request.Limit)
            _nextPage = ByteString.CopyFrom([.. pair.Key, 0]);
        if (!PassesFilters(_request, pair))
            return;
        if (_keepsOnlyFirst && _pairs.Count > 0)
        {
            _hasDroppedPairs = true;
            if (!SortsBefore(pair, _pairs[0]))
                return;
            _pairs.Clear();
        }

        var withoutValue = !NeedsValues(_request);
        _read?.OnPart(withoutValue ? pair.Key.Length : pair.IsReference ? pair.CompleteLength : encoded.Length);
        if (_encoder is null)
            _pairs.Add(LargeValues.ToMessage(reader, pair, withoutValue));
        else if (_count < _pairsMax)
            _encoder.Add(pair, encoded);
        else
            _hasDroppedPairs = true;
    }

    private bool SortsBefore(StoredPair pair, PairMessage other) =>
        _request.SortOrder == SortOrder.Descend ? pair.CreateRevision > other.CreateRevision : pair.CreateRevision < other.CreateRevision;

    public static bool PassesFilters(RangeRequest request, StoredPair pair) =>
        (request.MaxModRevision == 0 || pair.ModRevision <= request.MaxModRevision)
        && (request.MinModRevision == 0 || pair.ModRevision >= request.MinModRevision)
        && (request.MaxCreateRevision == 0 || pair.CreateRevision <= request.MaxCreateRevision)
        && (request.MinCreateRevision == 0 || pair.CreateRevision >= request.MinCreateRevision);

    private RangeResponse Respond(long current)
    {
        var response = new RangeResponse { Header = new ResponseHeader { Revision = current }, Count = _count, More = _hasDroppedPairs };
        var sorted = Sort();
        if (_request.Limit > 0 && sorted.Count > _request.Limit)
        {
            response.More = true;
            sorted.RemoveRange((int)_request.Limit, sorted.Count - (int)_request.Limit);
        }

        if (_request.KeysOnly)
        {
            foreach (var pair in sorted)
                pair.Value = ByteString.Empty;
        }

        response.Kvs.AddRange(sorted);
        return response;
    }

    /// <summary>Sorts the key-value pairs. Equal pairs remain in ascending key order, even if the sort order is descending.</summary>
    private List<PairMessage> Sort()
    {
        if (_request.SortTarget == SortTarget.Key)
        {
            if (_request.SortOrder == SortOrder.Descend)
                _pairs.Reverse();
            return _pairs;
        }

        var comparer = Comparer<PairMessage>.Create(Compare);
        var ordered = _request.SortOrder == SortOrder.Descend
            ? _pairs.OrderDescending(comparer)
            : _pairs.Order(comparer);
        try
        {
            return [.. ordered];
        }
        catch (InvalidOperationException error) when (error.InnerException is { } cancellation)
        {
            // .NET's sort methods wrap any exception that a comparer throws. Rethrow the original exception.
            ExceptionDispatchInfo.Throw(cancellation);
            throw;
        }
    }

    private int Compare(PairMessage left, PairMessage right)
    {
        var isByValue = _request.SortTarget == SortTarget.Value;
        _comparisonCost += isByValue ? 1 + (Math.Min(left.Value.Length, right.Value.Length) / BytesPerComparison) : 1;
        if (_comparisonCost >= SortReportInterval)
        {
            _comparisonCost = 0;
            _read?.OnWork();
        }

        return _request.SortTarget switch
        {
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.Create => left.CreateRevision.CompareTo(right.CreateRevision),
            SortTarget.Mod => left.ModRevision.CompareTo(right.ModRevision),
            _ => left.Value.Span.SequenceCompareTo(right.Value.Span),
        };
    }
}
