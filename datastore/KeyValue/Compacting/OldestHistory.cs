// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Compacting;

/// <summary>Finds the compaction that frees a given amount of space.</summary>
internal static class OldestHistory
{
    /// <inheritdoc cref="StoreView.MeasureOldestHistory"/>
    public static (long Revision, long Bytes) Measure(IStateReader reader, StoreState state, long bytesMax, long writtenByUnixMs)
    {
        var last = RevisionTimes.ReadBack(reader, state.Revision).FirstOrDefault(moment => moment.End <= writtenByUnixMs).Last;
        var first = KeyLayout.ChangeKey(new(state.CompactedRevision + 1, 0));
        var end = KeyLayout.ChangeKey(new(last + 1, 0));
        var (revision, bytes) = (state.CompactedRevision, 0L);
        using var cursor = reader.OpenCursor(end);
        for (var hasCurrent = cursor.SeekAtOrAfter(first);
            hasCurrent && cursor.Key.SequenceCompareTo(end) < 0 && bytes < bytesMax;
            hasCurrent = cursor.MoveNext())
        {
            revision = KeyLayout.PositionOf(cursor.Key).Main;
            bytes += RecordSize.OfChange(new StoredChange(cursor.Value));
        }

        return (revision, bytes);
    }
}
