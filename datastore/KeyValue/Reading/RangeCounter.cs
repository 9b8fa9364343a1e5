// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Counts the keys in a range by correcting the cached count of a similar range. The corrections cover the changes since that count, and
/// the keys between the starts of the two ranges.
/// </summary>
internal sealed class RangeCounter(MeteredReader reader, IRangeCountCache cache, long current, long compacted)
{
    /// <summary>Returns the number of keys in a range, and caches it.</summary>
    /// <param name="scan">A scan of the range that uses the same reader.</param>
    /// <param name="scanned">The number of keys that the scan has already returned.</param>
    public long Count(ByteString first, ByteString end, long revision, IPairScan scan, long scanned)
    {
        var cached = cache.Find(first, end, compacted, revision);
        using var corrections = cached is null ? null : ReadCorrections(cached, first, revision).GetEnumerator();
        var count = corrections is null ? scanned + CountRemaining(scan) : ScanOrCorrect(scan, scanned, corrections, cached!.Keys);
        cache.Add(new RangeCount(first, end, revision, count));
        return count;
    }

    /// <summary>Caches the count for the next page of a paginating client.</summary>
    public void Remember(RangeCount next) => cache.Add(next);

    private static long CountRemaining(IPairScan scan)
    {
        var count = 0L;
        while (scan.MoveNext())
            count++;
        return count;
    }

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

    /// <summary>Yields the effect of each visited record on the count.</summary>
    private IEnumerable<int> ReadCorrections(RangeCount cached, ByteString first, long revision)
    {
        if (cached.Revision < revision)
        {
            var end = KeyLayout.ChangeKey(ChangePosition.EndOf(revision));
            using var history = reader.OpenCursor();
            for (var hasCurrent = history.SeekAtOrAfter(KeyLayout.ChangeKey(new(cached.Revision + 1, 0)));
                hasCurrent && history.Key.SequenceCompareTo(end) <= 0;
                hasCurrent = history.MoveNext())
            {
                yield return GetEffect(new StoredChange(history.Value), new KeyRange(cached.First, cached.End));
            }
        }

        if (cached.First != first)
        {
            using var skipped = RangeQuery.Scan(reader, new KeyRange(cached.First, first), revision, current);
            while (skipped.MoveNext())
                yield return -1;
        }
    }

    private static int GetEffect(StoredChange change, KeyRange range)
    {
        var effect = (change.IsDelete ? 0 : 1) - (StoredVersion.Exists(change.Replaced) ? 1 : 0);
        var isInRange = change.Key.SequenceCompareTo(range.First) >= 0 && (range.IsOpen || change.Key.SequenceCompareTo(range.End) < 0);
        return isInRange ? effect : 0;
    }
}
