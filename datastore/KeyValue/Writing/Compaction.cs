// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Deletes compacted changes from the history, a limited number at a time. With each change, it deletes the replaced version and its value,
/// the index entry and, if the key is still deleted, its tombstone. Current versions of existing keys are not affected.
/// </summary>
/// <remarks>
/// The changes at the compacted revision itself remain until the next compaction, because a watch can start at this revision. Their
/// tombstones remain too, because the same revision may have put the key and then deleted it. Only the versions of earlier
/// revisions that they replaced are removed at once.
/// </remarks>
internal static class Compaction
{
    /// <summary>Processes up to the given number of changes. Returns the position of the next unprocessed change.</summary>
    public static ChangePosition Step(Overlay overlay, StoreState state, int maxChanges, Func<bool>? shouldStop)
    {
        var obsolete = new List<byte[]>();
        var stripped = new List<(byte[] Key, byte[] Record)>();
        var before = overlay.LiveGrowth;
        var next = FindObsolete(overlay, state, maxChanges, shouldStop, obsolete, stripped);
        overlay.ObsoleteBytes += before - overlay.LiveGrowth;
        foreach (var (key, record) in stripped)
            overlay.Put(key, record);
        foreach (var key in obsolete)
            overlay.Delete(key);
        return next;
    }

    private static ChangePosition FindObsolete(
        Overlay overlay, StoreState state, int maxChanges, Func<bool>? shouldStop, List<byte[]> obsolete,
        List<(byte[] Key, byte[] Record)> stripped)
    {
        using var cursor = overlay.OpenCursor(KeyLayout.ChangeKey(state.CompactionEnd));
        using var tombstones = new TombstoneFinder(overlay);
        var (processed, bytes) = (0, 0L);
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.ChangeKey(state.NextCompaction));
            hasCurrent && cursor.Key[0] == KeyLayout.Changes;
            hasCurrent = cursor.MoveNext())
        {
            var position = KeyLayout.PositionOf(cursor.Key);
            if (!state.CompactionEnd.IsAfter(position))
                break;
            if (processed > 0 && (processed == maxChanges || bytes >= overlay.Sizes.CompactionStepBytes || shouldStop?.Invoke() == true))
                return position;

            processed++;
            bytes += cursor.Value.Length;
            var change = new StoredChange(cursor.Value);
            var replaced = change.Replaced.IsEmpty ? default : new StoredPair(StoredVersion.PairOf(change.Replaced));
            if (replaced.IsReference && replaced.ModRevision < state.CompactedRevision)
                obsolete.Add(KeyLayout.ValueKey(replaced.ValuePosition));
            if (position.Main == state.CompactedRevision)
            {
                if (!change.Replaced.IsEmpty && replaced.ModRevision < state.CompactedRevision)
                {
                    stripped.Add((cursor.Key.ToArray(), change.WithoutReplaced()));
                    overlay.LiveGrowth -= RecordSize.OfChange(change) - RecordSize.OfChange(change.Key, default);
                }

                continue;
            }

            overlay.LiveGrowth -= RecordSize.OfChange(change);
            if (change.IsDelete && tombstones.Find(change.Key, position) is { } tombstone)
            {
                obsolete.Add(tombstone.Key);
                overlay.LiveGrowth -= tombstone.Bytes;
            }

            if (change.IsIndexed)
                obsolete.Add(KeyLayout.IndexKey(change.Key, position));
            obsolete.Add(cursor.Key.ToArray());
        }

        return state.CompactionEnd;
    }
}
