// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// Reads the response to a range request in parts. The header, the parts and the tail of the last part together equal what
/// <see cref="StoreView.Range"/> returns at the time of the first scan.
/// </summary>
/// <remarks>
/// The list does not remember how far it has been read. A caller scans from the position after the last part that it has used, and can
/// therefore discard the parts that it has read ahead. The list keeps its view, so that a compaction cannot disturb it. After
/// <see cref="ReleaseView"/>, it reads the same revision from a new view, and fails if that revision has been compacted.
/// <code>
/// for (var position = default(ListPosition); !isComplete; position = part.Next)
/// {
///     list.Scan(position, scanned => { part = scanned; return false; });
///     list.Fill(part);
///     isComplete = part.Tail is not null;
/// }
/// </code>
/// </remarks>
/// <param name="identity">The caller, as in <see cref="StoreView.Range"/>.</param>
/// <param name="partBytesMax">The size of a part. Tests shrink it.</param>
public sealed class RangeList(
    Func<StoreView> openView, RangeRequest request, AuthIdentity? identity = null, int partBytesMax = ListPart.BytesMax) : IDisposable
{
    /// <summary>The index of a sorted list keeps the small values of this many parts.</summary>
    private const int IndexedPartsMax = 16;

    private StoreView? _view;
    private SortedPairs? _sorted;

    /// <summary>The number of the range's keys. Until a scan has counted them, the store assumes too many to cache.</summary>
    private long _keys = int.MaxValue;

    /// <summary>The revision for the header: that of the store at the first scan. Zero until that scan has succeeded.</summary>
    public long HeaderRevision { get; private set; }

    private long ReadRevision => request.Revision > 0 ? request.Revision : HeaderRevision;

    /// <summary>Scans the next parts. There is at least one, which is empty if the response has no pairs.</summary>
    /// <param name="take">Receives each part, with gaps for its large values. Returns whether it wants another one.</param>
    /// <param name="measures">Whether to visit the remaining pairs as well, in order to return their size.</param>
    /// <param name="read">
    /// Learns of the work, and of the size of a sorted list's index. If it throws, discard the parts, and repeat the scan.
    /// </param>
    /// <returns>An error, or if requested, the encoded size of all pairs from the position on, and of the tail.</returns>
    public (StoreError? Error, long Bytes) Scan(
        ListPosition from, Func<ListPart, bool> take, bool measures = false, IReadObserver? read = null)
    {
        var isFirst = HeaderRevision == 0;
        try
        {
            var view = _view ??= openView();
            HeaderRevision = isFirst ? view.Revision : HeaderRevision;
            if (((isFirst ? view.Check(request, identity) : null)
                ?? RangeQuery.CheckRevision(ReadRevision, view.Revision, view.CompactedRevision)) is { } error)
                return (error, 0);

            using var pairs = OpenScan(view, from, read);
            var bytes = Encode(pairs, take, measures);
            isFirst = false;
            return (null, bytes);
        }
        finally
        {
            // A list that has not begun holds nothing while it waits for its next attempt.
            if (isFirst)
            {
                ReleaseView();
                (HeaderRevision, _sorted) = (0, null);
            }
        }
    }

    /// <summary>Loads the large values of a part. Threads can fill different parts at once.</summary>
    /// <exception cref="InvalidOperationException">The view has been released since the last scan.</exception>
    public void Fill(ListPart part) => part.Fill((_view ?? throw new InvalidOperationException("The list has no view.")).Ordered, _keys);

    /// <summary>Lets the store reclaim what only this list still sees. Parts with gaps must be scanned again.</summary>
    public void ReleaseView()
    {
        _view?.Dispose();
        _view = null;
    }

    public void Dispose() => ReleaseView();

    private IResponseScan OpenScan(StoreView view, ListPosition from, IReadObserver? read)
    {
        var reader = new MeteredReader(view.Reader, read);
        if (!RangeQuery.NeedsSorting(request))
            return Walk(from);

        if (_sorted is null)
        {
            using var candidates = Walk(default);
            _sorted = SortedPairs.ForList(candidates, reader, request, read, (long)IndexedPartsMax * partBytesMax);
        }

        return _sorted.Walk(new MeteredReader(view.BulkReader, read), ReadRevision, view.Revision, from);

        RangeWalk Walk(ListPosition start) => new(reader, request, ReadRevision, view.Revision, view.CreateCounter(reader), start);
    }

    private long Encode(IResponseScan pairs, Func<ListPart, bool> take, bool measures)
    {
        using var encoder = new ListEncoder(request.KeysOnly, partBytesMax);
        var bytes = 0L;
        while (pairs.MoveNext())
        {
            while (!encoder.TryAdd(pairs.Pair))
            {
                var part = encoder.EndPart(next: pairs.Position);
                bytes += part.Length;
                if (!take(part))
                    return measures ? bytes + MeasureRest(pairs, encoder) + Complete(pairs).CalculateSize() : 0;
            }
        }

        var last = encoder.EndPart(tail: Complete(pairs));
        take(last);
        return measures ? bytes + last.Length + last.Tail!.CalculateSize() : 0;
    }

    /// <summary>Returns the size of the current pair and of all that follow it.</summary>
    private long MeasureRest(IResponseScan pairs, ListEncoder encoder)
    {
        if (_sorted is not null)
            return _sorted.Lengths.Skip((int)pairs.Position.Returned).Sum(static length => (long)ListEncoder.FieldLength(length));

        long bytes = encoder.Measure(pairs.Pair);
        while (pairs.MoveNext())
            bytes += encoder.Measure(pairs.Pair);
        return bytes;
    }

    private RangeResponse Complete(IResponseScan pairs)
    {
        _keys = pairs.Count;
        return new() { More = pairs.More, Count = pairs.Count };
    }
}
