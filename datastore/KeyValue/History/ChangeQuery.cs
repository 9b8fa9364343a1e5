// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.Protocol.V1;
using Kind = Raft.Protocol.V1.KeyChanges.Types.Kind;

namespace Raft.KeyValue.History;

/// <summary>Lists one page of the changes to a range, newest first.</summary>
/// <remarks>Cursors only move forward, so the query reads a window of revisions at a time, and moves that window back.</remarks>
internal sealed class ChangeQuery(
    MeteredReader reader, StoreState state, ListChangesRequest request, IReadObserver? observer, long nowUnixMs)
{
    private readonly StoreSizes _sizes = reader.Sizes;
    private readonly int _limit = request.Limit is > 0 and < KeyChanges.LimitMax ? (int)request.Limit : KeyChanges.LimitMax;

    public ListChangesResponse Run()
    {
        var oldest = Math.Max(1, state.CompactedRevision);
        var page = new ListChangesResponse { OldestRevision = oldest, OldestUnixMs = RevisionTimes.Of(reader, oldest).End };
        var (last, bytes) = (request.Revision > 0 ? Math.Min(request.Revision, state.Revision) : state.Revision, 0L);
        using var scan = new ChangeScan(reader);
        var (costMax, hasEnd) = ((long)_sizes.ChangePageCost, request.SinceUnixMs <= 0);
        while (last > oldest && reader.Cost < costMax)
        {
            var moments = RevisionTimes.ReadBack(reader, last).TakeWhile(moment => moment.Last > last - _sizes.WindowRevisions).ToList();

            // Finding the end reads many moments, so it waits until the end may be near. It is not part of the page's cost.
            if (!hasEnd && moments.Exists(moment => moment.End <= request.SinceUnixMs))
            {
                var cost = reader.Cost;
                oldest = Math.Max(oldest, RevisionTimes.FindPlaces(reader, state, request.SinceUnixMs, nowUnixMs)[^1].Position);
                (costMax, hasEnd) = (costMax + reader.Cost - cost, true);
            }

            var first = Math.Max(oldest, last - _sizes.WindowRevisions) + 1;
            foreach (var revision in ReadWindow(scan, first, last).Reverse().GroupBy(static found => found.Entry.Revision))
            {
                if (page.Changes.Count > 0 && (page.Changes.Count + revision.Count() > _limit || bytes >= _sizes.ChangePageBytes))
                    return EndAt(revision.Key);

                var start = moments.Find(moment => moment.First <= revision.Key && revision.Key <= moment.Last).Start;
                foreach (var (entry, position) in revision.Take(_limit))
                {
                    page.Changes.Add(Complete(entry, position, start));
                    bytes += entry.CalculateSize();
                }

                if (page.Changes.Count == _limit)
                    return EndAt(revision.Key - 1);
            }

            last = first - 1;
        }

        return EndAt(last);

        ListChangesResponse EndAt(long next)
        {
            page.NextRevision = next > oldest ? next : 0;
            return page;
        }
    }

    /// <summary>Returns the newest entries of a window, in order. One more than the limit shows that the page must end.</summary>
    private Queue<Found> ReadWindow(ChangeScan scan, long first, long last)
    {
        var window = new Queue<Found>();
        for (scan.Seek(first); scan.HasCurrent && scan.Position.Main <= last;)
        {
            foreach (var found in request.Values ? ReadRevision(scan) : Summarize(ReadRevision(scan)))
            {
                observer?.OnPart(window.Count > _limit ? 0 : found.Entry.CalculateSize());
                window.Enqueue(found);
                if (window.Count > _limit + 1)
                    window.Dequeue();
            }
        }

        return window;
    }

    private IEnumerable<Found> ReadRevision(ChangeScan scan)
    {
        for (var revision = scan.Position.Main; scan.HasCurrent && scan.Position.Main == revision; scan.MoveNext())
        {
            var change = new StoredChange(scan.Record);
            if (!new KeyRange(request.Key, request.RangeEnd).Contains(change.Key))
                continue;
            var kind = change.IsDelete ? Kind.Delete : StoredVersion.Exists(change.Replaced) ? Kind.Update : Kind.Create;
            yield return new(new() { Kind = kind, Revision = revision, Key = ByteString.CopyFrom(change.Key), Count = 1 }, scan.Position);
        }
    }

    private static List<Found> Summarize(IEnumerable<Found> revision)
    {
        List<Found> entries = [];
        foreach (var found in revision)
        {
            var similar = entries.FindAll(other => other.Entry.Kind == found.Entry.Kind);
            if (similar is [{ Entry.Count: > 1 }] or { Count: KeyChanges.ListedMax })
            {
                similar.ForEach(other => found.Entry.Include(other.Entry));
                entries.RemoveAll(other => other.Entry.Kind == found.Entry.Kind);
            }

            entries.Add(found);
        }

        return entries;
    }

    private KeyChanges Complete(KeyChanges entry, ChangePosition position, long startUnixMs)
    {
        entry.TimeUnixMs = Math.Max(0, startUnixMs - 1);
        if (request.Values && reader.TryGet(KeyLayout.ChangeKey(position), out var record))
        {
            var change = new HistoryChange(position, record);
            var version = change.IsDelete ? StoredChange.ReplacedBy(record) : HistoryVersions.LookUp(reader, change);
            var pair = new StoredPair(StoredVersion.PairOf(version.Span));
            observer?.OnPart(pair.ValueLength);
            entry.Value = ByteString.CopyFrom(LargeValues.ValueOf(reader, pair));
        }

        return entry;
    }

    private readonly record struct Found(KeyChanges Entry, ChangePosition Position);
}
