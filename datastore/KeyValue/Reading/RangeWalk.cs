// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Returns the pairs of a range that pass the request's filters, in key order. If the request is sorted, these are the candidates for its
/// response. Otherwise, they are the response, and the walk ends at the limit.
/// </summary>
/// <remarks>The count ignores filters and the limit, so the last move visits the rest of the range unless there is a counter.</remarks>
internal sealed class RangeWalk : IResponseScan
{
    private readonly RangeRequest _request;
    private readonly long _revision;
    private readonly RangeCounter? _counter;
    private readonly IPairScan _scan;
    private readonly long _limit;
    private readonly bool _isFiltered;
    private long _returned;

    /// <summary>Where a paginating client continues after the limit.</summary>
    private ListPosition _nextPage;

    public RangeWalk(
        IStateReader reader, RangeRequest request, long revision, long current, RangeCounter? counter, ListPosition from = default)
    {
        (_request, _revision, _counter, _isFiltered) = (request, revision, counter, RangeQuery.IsFiltered(request));
        (Count, _returned) = (from.Scanned, from.Returned);
        var endsAtLimit = request.Limit > 0 && !request.CountOnly && !RangeQuery.NeedsSorting(request);
        _limit = endsAtLimit ? request.Limit : RangeQuery.GetPairsMax(request);

        var first = from.Key ?? request.Key;
        var range = new KeyRange(first, request.RangeEnd);
        if (!range.IsSingleKey)
            counter?.AnnounceScan(first, request.RangeEnd, _limit);
        _scan = range.IsSingleKey ? new OnePair(PairLookup.TryGetAt(reader, range.First, revision, current, out var pair) ? pair : default)
            : range.IsEmpty ? new OnePair(default)
            : RangeQuery.Scan(reader, range, revision, current);
    }

    public ReadOnlySpan<byte> Pair => _scan.Pair;

    public ListPosition Position =>
        new() { Key = ByteString.CopyFrom(new StoredPair(Pair).Key), Scanned = Count - 1, Returned = _returned - 1 };

    public long Count { get; private set; }

    public bool More { get; private set; }

    public bool MoveNext()
    {
        while (_scan.MoveNext())
        {
            Count++;
            if (_isFiltered && !_request.CountOnly && !RangeQuery.PassesFilters(_request, new StoredPair(Pair)))
                continue;
            if (_returned == _limit)
            {
                More = !_request.CountOnly;
                CountRest();
                return false;
            }

            if (++_returned == _request.Limit && _counter is not null)
                _nextPage = new() { Key = ByteString.CopyFrom([.. new StoredPair(Pair).Key, 0]), Scanned = Count };
            return true;
        }

        return false;
    }

    public void Dispose() => _scan.Dispose();

    private void CountRest()
    {
        for (var beyond = 1; _scan.MoveNext(); beyond++)
        {
            Count++;
            if (_counter is null || beyond < _counter.ScannedKeysMax)
                continue;
            Count = _counter.Count(_request.Key, _request.RangeEnd, _revision, _scan, Count);
            if (_nextPage.Key is { } next)
                _counter.Remember(new(next, _request.RangeEnd, _revision, Count - _nextPage.Scanned));
            return;
        }
    }

    /// <param name="pair">Empty if the scan finds nothing.</param>
    private sealed class OnePair(ReadOnlyMemory<byte> pair) : IPairScan
    {
        private int _moves;

        public ReadOnlySpan<byte> Pair => pair.Span;

        public bool MoveNext() => !pair.IsEmpty && _moves++ == 0;

        public void Dispose()
        {
        }
    }
}
