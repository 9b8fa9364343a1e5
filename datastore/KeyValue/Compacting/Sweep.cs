// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Writing;

namespace Raft.KeyValue.Compacting;

/// <summary>The records that one step of a compaction has removed.</summary>
/// <param name="Bytes">The size of the records. They stay on disk until the store merges its files.</param>
public readonly record struct CompactionStep(long Records, long Bytes);

/// <summary>The second half of a compaction: one step that deletes marked garbage. The step must be alone in its transaction.</summary>
/// <remarks>
/// <para>
/// Commands run between the steps. They cannot revive a value, an index entry or a change, but they can replace a tombstone, or add one
/// inside a run. So a step reads each tombstone again, and deletes it only if it is still compacted.
/// </para>
/// <para>
/// The changes are deleted last, together with the progress. After a crash, marking therefore finds the remaining garbage again. Until
/// then, a compacted version can refer to a deleted value, which no reader follows.
/// </para>
/// </remarks>
/// <param name="shouldStop">Gets the number of records so far. If it returns true, the step ends.</param>
internal sealed class Sweep(Garbage garbage, Overlay overlay, StoreState state, Func<long, bool> shouldStop)
{
    private long _readBytes;
    private bool _hasEnded;

    /// <summary>The number of records that the step has deleted or examined.</summary>
    public long Records { get; private set; }

    /// <summary>The first change that has not been processed.</summary>
    public ChangePosition Next { get; private set; } = state.NextCompaction;

    /// <summary>After a further compaction, the changes at the formerly compacted revision have more garbage than was marked.</summary>
    private ChangePosition End => state.CompactedRevision > garbage.CompactedRevision && garbage.End.Main == garbage.CompactedRevision
        ? new(garbage.CompactedRevision, 0)
        : garbage.End;

    private bool MayContinue => !(_hasEnded = _hasEnded
        || (Records > 0 && (_readBytes >= overlay.Sizes.CompactionStepBytes || shouldStop(Records))));

    /// <summary>Runs the step. Returns whether all garbage has been deleted.</summary>
    public bool Run()
    {
        while (garbage.ValueRuns.Count > 0 && MayContinue)
        {
            var (first, last, count) = garbage.ValueRuns.Pop();
            overlay.DeleteRange(KeyLayout.ValueKey(first), KeyLayout.ValueKey(last.Next));
            Records += count;
        }

        for (; garbage.Values.Count > 0 && MayContinue; Records++)
            overlay.Delete(KeyLayout.ValueKey(TakeLast(garbage.Values)));
        for (; garbage.IndexKeys.Count > 0 && MayContinue; Records++)
            overlay.Delete(TakeLast(garbage.IndexKeys));
        for (; garbage.Tombstones.Count > 0 && MayContinue; Records++)
            DeleteTombstone(TakeLast(garbage.Tombstones));

        // Reads do not see the step's own ranges, so nothing follows a run.
        if (!MayContinue)
            return false;
        if (garbage.TombstoneRuns.TryPop(out var tombstones))
        {
            DeleteTombstones(tombstones.First, tombstones.End);
            return false;
        }

        if (garbage.ChangeRuns.TryDequeue(out var changes))
        {
            overlay.DeleteRange(KeyLayout.ChangeKey(Next), KeyLayout.ChangeKey(changes.End));
            (Next, Records) = (changes.End, Records + changes.Count);
            Subtract(changes.Bytes);
        }
        else
        {
            DeleteChanges();
        }

        return !End.IsAfter(Next);
    }

    private static T TakeLast<T>(List<T> list)
    {
        var last = list[^1];
        list.RemoveAt(list.Count - 1);
        return last;
    }

    private void DeleteTombstone(byte[] userKey)
    {
        var storeKey = KeyLayout.Prefixed(KeyLayout.Deleted, userKey);
        if (!overlay.TryGet(storeKey, out var version))
            overlay.TryGet(storeKey = KeyLayout.CurrentKey(userKey), out version); // format 4
        if (StoredVersion.IsCompactedTombstone(version.Span, state.CompactedRevision))
        {
            overlay.Delete(storeKey);
            Subtract(RecordSize.OfVersion(version.Span));
        }
    }

    /// <summary>Deletes the compacted tombstones at the start of a run, and leaves the rest of the run to later steps.</summary>
    private void DeleteTombstones(byte[] first, byte[] end)
    {
        var (keys, runStart) = (new List<byte[]>(), 0);
        using (var cursor = overlay.OpenCursor(end))
        {
            var read = 0;
            for (var exists = cursor.SeekAtOrAfter(first); exists && cursor.Key.SequenceCompareTo(end) < 0; exists = cursor.MoveNext())
            {
                // Reading for a range is much cheaper than deleting single keys.
                if (overlay.WritesRanges
                    ? read++ == overlay.Sizes.SweepRunLength || _readBytes >= overlay.Sizes.CompactionStepBytes
                    : !MayContinue)
                {
                    garbage.TombstoneRuns.Push((cursor.Key.ToArray(), end));
                    break;
                }

                (Records, _readBytes) = (Records + 1, _readBytes + cursor.Value.Length);
                if (StoredVersion.IsCompactedTombstone(cursor.Value, state.CompactedRevision))
                {
                    keys.Add(cursor.Key.ToArray());
                    Subtract(RecordSize.OfVersion(cursor.Value));
                }
                else
                {
                    EndRun();
                }
            }
        }

        EndRun();
        keys.ForEach(key => overlay.Delete(key));

        void EndRun()
        {
            if (overlay.WritesRanges && keys.Count - runStart > overlay.Sizes.SingleDeletesMax)
            {
                overlay.DeleteRange(keys[runStart], KeyLayout.After(KeyLayout.Deleted, keys[^1].AsSpan(1)));
                keys.RemoveRange(runStart, keys.Count - runStart);
            }

            runStart = keys.Count;
        }
    }

    /// <summary>Deletes changes one by one. Those of the compacted revision only lose the versions of earlier revisions.</summary>
    private void DeleteChanges()
    {
        var (writes, end) = (new List<(byte[] Key, byte[]? Record)>(), KeyLayout.ChangeKey(End));
        using (var cursor = overlay.OpenCursor(end))
        {
            var exists = cursor.SeekAtOrAfter(KeyLayout.ChangeKey(Next));
            for (; (exists = exists && cursor.Key.SequenceCompareTo(end) < 0) && MayContinue; exists = cursor.MoveNext())
            {
                (Records, _readBytes) = (Records + 1, _readBytes + cursor.Value.Length);
                var change = new StoredChange(cursor.Value);
                if (KeyLayout.PositionOf(cursor.Key).Main < garbage.CompactedRevision)
                {
                    writes.Add((cursor.Key.ToArray(), null));
                    Subtract(RecordSize.OfChange(change));
                }
                else if (!change.Replaced.IsEmpty && StoredVersion.PositionOf(change.Replaced).Main < garbage.CompactedRevision)
                {
                    writes.Add((cursor.Key.ToArray(), change.WithoutReplaced()));
                    Subtract(RecordSize.OfChange(change) - RecordSize.OfChange(change.Key, default));
                }
            }

            Next = exists ? KeyLayout.PositionOf(cursor.Key) : End;
        }

        foreach (var (key, record) in writes)
        {
            if (record is null)
                overlay.Delete(key);
            else
                overlay.Put(key, record);
        }
    }

    private void Subtract(long bytes)
    {
        overlay.LiveGrowth -= bytes;
        overlay.ObsoleteBytes += bytes;
    }
}
