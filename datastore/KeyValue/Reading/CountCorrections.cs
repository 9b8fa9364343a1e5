// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Derives the number of keys in a range from a cached count. The cost depends only on the number of changes since that count, and on the
/// number of keys between the starts of the two ranges. For a client that paginates, these keys are the previous page.
/// </summary>
internal static class CountCorrections
{
    /// <summary>Yields one term for each visited record. Adding all terms to the cached count gives the requested count.</summary>
    public static IEnumerable<int> Read(IStateReader reader, RangeCount cached, ByteString first, long revision, long current)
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
