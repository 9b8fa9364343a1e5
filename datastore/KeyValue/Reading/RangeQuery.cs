// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Executes a range request as etcd does: <see cref="RangeWalk"/> reads in key order and filters by revision, and
/// <see cref="SortedPairs"/> sorts. The limit applies last. The response is one message, as a transaction needs it.
/// </summary>
internal static class RangeQuery
{
    /// <param name="counter">Must be null if the reader includes uncommitted changes.</param>
    public static StoreResult<RangeResponse> Run(
        IStateReader reader, RangeRequest request, long current, long compacted, IReadObserver? read = null, RangeCounter? counter = null)
    {
        if (CheckRevision(request.Revision, current, compacted) is { } error)
            return error;

        var revision = request.Revision > 0 ? request.Revision : current;
        using var walk = new RangeWalk(reader, request, revision, current, counter);
        var isSorted = NeedsSorting(request);
        using var sorted = isSorted ? SortedPairs.ForResponse(walk, reader, request, read).Walk(reader, revision, current) : null;
        var (pairs, response) = (sorted ?? walk, new RangeResponse { Header = new ResponseHeader { Revision = current } });
        while (pairs.MoveNext())
        {
            var pair = new StoredPair(pairs.Pair);
            if (!isSorted)
                read?.OnPart(LengthInResponse(request, pair));
            response.Kvs.Add(LargeValues.ToMessage(reader, pair, request.KeysOnly));
        }

        (response.More, response.Count) = (pairs.More, pairs.Count);
        return response;
    }

    /// <summary>Returns an error if the revision is compacted or in the future.</summary>
    public static StoreError? CheckRevision(long revision, long current, long compacted) =>
        revision > current ? StoreError.FutureRevision
        : revision > 0 && revision < compacted ? StoreError.Compacted
        : null;

    public static bool IsFiltered(RangeRequest request) =>
        (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0;

    /// <summary>Whether the response can have another order than the ascending keys that a scan finds.</summary>
    public static bool NeedsSorting(RangeRequest request) =>
        !request.RangeEnd.IsEmpty && !request.CountOnly && (request.SortTarget != SortTarget.Key || request.SortOrder == SortOrder.Descend);

    /// <summary>Whether the request selects the oldest or the newest key, as locks and elections do.</summary>
    public static bool KeepsOnlyFirst(RangeRequest request) =>
        request is { Limit: 1, SortTarget: SortTarget.Create, SortOrder: SortOrder.Ascend or SortOrder.Descend };

    public static bool NeedsValues(RangeRequest request) => !request.KeysOnly || request.SortTarget == SortTarget.Value;

    public static int LengthInResponse(RangeRequest request, in StoredPair pair) =>
        request.KeysOnly ? pair.LengthWithoutValue : pair.CompleteLength;

    /// <summary>Opens a scan of a range at a revision, in key order.</summary>
    public static IPairScan Scan(IStateReader reader, KeyRange range, long revision, long current) =>
        revision == current ? new CurrentScan(reader, range) : new HistoryScan(reader, range, revision);

    /// <summary>
    /// Returns the number of key-value pairs among which the response is chosen. Filters and sorting need all pairs; otherwise, one pair
    /// beyond the limit shows whether there are more. As in etcd, a sort target without a sort order sorts only these pairs.
    /// </summary>
    public static long GetPairsMax(RangeRequest request)
    {
        if (request.CountOnly)
            return 0;
        var isInKeyOrder = request.SortOrder == SortOrder.None
            || (request.SortOrder == SortOrder.Ascend && request.SortTarget == SortTarget.Key);
        return IsFiltered(request) || !isInKeyOrder || request.Limit is <= 0 or long.MaxValue ? long.MaxValue : request.Limit + 1;
    }

    public static bool PassesFilters(RangeRequest request, StoredPair pair) =>
        (request.MaxModRevision == 0 || pair.ModRevision <= request.MaxModRevision)
        && (request.MinModRevision == 0 || pair.ModRevision >= request.MinModRevision)
        && (request.MaxCreateRevision == 0 || pair.CreateRevision <= request.MaxCreateRevision)
        && (request.MinCreateRevision == 0 || pair.CreateRevision >= request.MinCreateRevision);
}
