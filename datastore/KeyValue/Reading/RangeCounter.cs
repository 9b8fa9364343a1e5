// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Counts the keys in a range without visiting them. The summary answers for the current revision. An earlier revision needs a correction,
/// either of the current count by the changes since, or of the count of a client's previous page by the keys of that page.
/// </summary>
/// <param name="summary">The summary of the reader's revision.</param>
internal sealed class RangeCounter(MeteredReader reader, KeySummary summary, IRangeCountCache pages)
{
    /// <inheritdoc cref="StoreSizes.ScannedKeysMax"/>
    public int ScannedKeysMax { get; } = reader.Sizes.ScannedKeysMax;

    /// <param name="scan">A scan of the range that uses the same reader.</param>
    /// <param name="scanned">The number of keys that the scan has already returned.</param>
    public long Count(ByteString first, ByteString end, long revision, IPairScan scan, long scanned)
    {
        if (revision == summary.Revision && summary.IsComplete)
            return summary.Measure(reader, first, end).Keys;

        var page = pages.Find(first, end, revision);
        using var corrections = (page is null ? UndoChanges(first, end, revision) : SkipKeys(page, first)).GetEnumerator();
        var count = ScanOrCorrect(scan, scanned, corrections, page?.Keys ?? summary.Measure(reader, first, end).Keys);
        pages.Add(new RangeCount(first, end, revision, count));
        return count;
    }

    /// <summary>Announces a scan of a range if it is certain to be long.</summary>
    /// <param name="limit">The number of keys after which the scan may end.</param>
    public void AnnounceScan(ByteString first, ByteString end, long limit)
    {
        if (limit >= MeteredReader.ReportInterval && summary.CountLeastKeys(first, end) >= MeteredReader.ReportInterval)
            reader.AnnounceWork();
    }

    /// <summary>Caches the count for the next page of a paginating client.</summary>
    public void Remember(RangeCount next) => pages.Add(next);

    /// <summary>
    /// Interleaves the scan and the corrections, at equal cost, until one of them finishes. It is not known in advance which is cheaper.
    /// </summary>
    private long ScanOrCorrect(IPairScan scan, long scanned, IEnumerator<int> corrections, long corrected)
    {
        var (scanCost, correctionCost) = (0L, 0L);
        while (true)
        {
            var before = reader.Cost;
            if (correctionCost <= scanCost)
            {
                if (!corrections.MoveNext())
                    return corrected;
                corrected += corrections.Current;
                correctionCost += reader.Cost - before;
            }
            else
            {
                if (!scan.MoveNext())
                    return scanned;
                scanned++;
                scanCost += reader.Cost - before;
            }
        }
    }

    /// <summary>Yields the opposite of the effect that each change after a revision had on the count.</summary>
    private IEnumerable<int> UndoChanges(ByteString first, ByteString end, long revision)
    {
        using var history = reader.OpenHistoryCursor();
        for (var hasCurrent = history.SeekAtOrAfter(KeyLayout.ChangeKey(new(revision + 1, 0)));
            hasCurrent && history.Key[0] == KeyLayout.Changes;
            hasCurrent = history.MoveNext())
        {
            yield return -GetEffect(new StoredChange(history.Value), new KeyRange(first, end));
        }
    }

    private IEnumerable<int> SkipKeys(RangeCount page, ByteString first)
    {
        if (page.First == first)
            yield break;
        using var skipped = RangeQuery.Scan(reader, new KeyRange(page.First, first), page.Revision, summary.Revision);
        while (skipped.MoveNext())
            yield return -1;
    }

    private static int GetEffect(StoredChange change, KeyRange range)
    {
        var effect = (change.IsDelete ? 0 : 1) - (StoredVersion.Exists(change.Replaced) ? 1 : 0);
        var isInRange = change.Key.SequenceCompareTo(range.First) >= 0 && (range.IsOpen || change.Key.SequenceCompareTo(range.End) < 0);
        return isInRange ? effect : 0;
    }
}
