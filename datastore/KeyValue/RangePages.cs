// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// Reads a range in pages of limited size (etcd 3.7: RangeStream). Together, the pages equal the response of <see cref="StoreView.Range"/>.
/// The last page contains the header, the count and the <c>more</c> field.
/// </summary>
/// <remarks>
/// Each page can use a new view, so that a slow client does not keep a view open. All pages are read at the revision of the first page; if
/// that revision is compacted in the meantime, the next page is rejected. Only ranges in key order are paginated, because sorting and
/// filtering need the complete range.
/// </remarks>
/// <param name="pageBytesMax">The target page size, in bytes. A page is complete as soon as it reaches this size.</param>
public sealed class RangePages(RangeRequest request, int pageBytesMax)
{
    private ByteString _first = request.Key;
    private long _revision = request.Revision;
    private long _count;

    /// <summary>The store's revision at the first page. A watch that follows the list starts after it.</summary>
    private long? _headerRevision;

    /// <summary>Whether the last page has been read.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the response consists of a single page, regardless of its size.</summary>
    public bool IsOnePage { get; } = !RequestShape.IsList(request);

    /// <summary>Reads the next page. If the observer throws, the next call reads the same page.</summary>
    /// <param name="view">A current view.</param>
    /// <param name="identity">The caller, as in <see cref="StoreView.Range"/>.</param>
    /// <param name="read">As in <see cref="StoreView.Range"/>. The pairs of a paginated range are not reported.</param>
    public StoreResult<RangeResponse> Next(StoreView view, AuthIdentity? identity = null, IReadObserver? read = null)
    {
        if (IsComplete)
            throw new InvalidOperationException("The last page has already been read.");
        var range = new KeyRange(_first, request.RangeEnd);
        if (IsOnePage || range.IsEmpty)
        {
            var page = view.Range(request, identity, read);
            IsComplete = true;
            return page;
        }

        if (view.Check(request, identity) is { } error)
            return error;
        _headerRevision ??= view.Revision;
        if (_revision <= 0)
            _revision = view.Revision;
        if (RangeQuery.CheckRevision(_revision, view.Revision, view.CompactedRevision) is { } compacted)
            return compacted;
        return Read(view, range, read);
    }

    private RangeResponse Read(StoreView view, KeyRange range, IReadObserver? read)
    {
        var page = new RangeResponse();
        using var scan = RangeQuery.Scan(new MeteredReader(view.Reader, read), range, _revision, view.Revision);
        var count = _count;
        for (var bytes = 0; scan.MoveNext(); count++)
        {
            if (request.Limit > 0 && count >= request.Limit)
            {
                // Keep scanning, because the count includes the key-value pairs beyond the limit.
                page.More = true;
                continue;
            }

            var pair = new StoredPair(scan.Pair);
            if (bytes >= pageBytesMax)
            {
                (_first, _count) = (ByteString.CopyFrom(pair.Key), count);
                return page;
            }

            bytes += request.KeysOnly ? pair.Key.Length : pair.CompleteLength;
            page.Kvs.Add(LargeValues.ToMessage(view.Reader, pair, request.KeysOnly));
        }

        IsComplete = true;
        (page.Header, page.Count) = (new ResponseHeader { Revision = _headerRevision!.Value }, count);
        return page;
    }
}
