// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;

namespace Raft.KeyValue.Compacting;

/// <summary>
/// The first half of a compaction: reads the oldest compacted changes from a view, and lists their garbage. That is the replaced large
/// value, the index entry and, if the key is still deleted, its tombstone. The current versions of existing keys are never garbage.
/// </summary>
/// <remarks>
/// The changes at the compacted revision itself remain until the next compaction, because a watch can start at this revision. Their
/// tombstones remain too, because the same revision may have put the key and then deleted it. Only the versions of earlier
/// revisions that they replaced are garbage.
/// </remarks>
internal sealed class Marker
{
    private const int PositionBytes = sizeof(long) + sizeof(int);

    /// <summary>The memory that an array in a list needs in addition to its content.</summary>
    private const int ArrayBytes = 40;

    private readonly IStateReader _reader;
    private readonly Garbage _garbage;
    private readonly bool _writesRanges;

    /// <summary>The last change of each revision. Its neighbor is the first change of the next revision.</summary>
    private readonly List<ChangePosition> _revisionEnds = [];

    private long _bytes;
    private (int Revisions, int Count, long Bytes) _changeRun;
    private (byte[] First, int Count) _tombstoneRun = ([], 0);

    private Marker(IStateReader reader, long compacted, bool writesRanges) =>
        (_reader, _garbage, _writesRanges) = (reader, new(compacted), writesRanges);

    private int SinglesMax => _reader.Sizes.SingleDeletesMax;

    /// <summary>Marks changes until the list of their garbage reaches <see cref="Ports.StoreSizes.GarbageBytes"/>.</summary>
    /// <param name="onChange">Called for each change. It can pause, or throw to cancel.</param>
    public static Garbage Mark(IStateReader reader, StoreState state, bool writesRanges, Action onChange)
    {
        var marker = new Marker(reader, state.CompactedRevision, writesRanges);
        var garbage = marker._garbage;
        garbage.End = marker.Scan(state, onChange);
        marker.EndChangeRun(garbage.End.Main < state.CompactedRevision ? garbage.End : new(state.CompactedRevision, 0));
        marker.EndTombstoneRun();

        // Sorted deletions are faster to insert, and each file that they are flushed to overlaps few others.
        garbage.IndexKeys.Sort(Descending);
        garbage.Tombstones.Sort(Descending);
        garbage.Values.Sort();
        marker.ExtractValueRuns();
        garbage.Values.Reverse();
        return garbage;

        static int Descending(byte[] left, byte[] right) => right.AsSpan().SequenceCompareTo(left);
    }

    private ChangePosition Scan(StoreState state, Action onChange)
    {
        var end = KeyLayout.ChangeKey(state.CompactionEnd);
        using var cursor = _reader.OpenCursor(end);
        using var tombstones = new NeighborLookup(_reader, KeyLayout.Deleted);
        ChangePosition? previous = null;
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.ChangeKey(state.NextCompaction));
            hasCurrent && cursor.Key.SequenceCompareTo(end) < 0;
            hasCurrent = cursor.MoveNext())
        {
            var position = KeyLayout.PositionOf(cursor.Key);
            if (_bytes >= _reader.Sizes.GarbageBytes)
                return position;

            onChange();
            if (_writesRanges && previous is { } last && last.Main < position.Main)
                EndRevision(last);
            MarkChange(position, new StoredChange(cursor.Value), tombstones);
            previous = position;
        }

        return state.CompactionEnd;
    }

    private void MarkChange(ChangePosition position, StoredChange change, NeighborLookup tombstones)
    {
        var replaced = change.Replaced.IsEmpty ? default : new StoredPair(StoredVersion.PairOf(change.Replaced));
        if (replaced.IsReference && replaced.ModRevision < _garbage.CompactedRevision)
        {
            _garbage.Values.Add(replaced.ValuePosition);
            _bytes += PositionBytes;
        }

        if (position.Main == _garbage.CompactedRevision)
            return;

        (_changeRun.Count, _changeRun.Bytes) = (_changeRun.Count + 1, _changeRun.Bytes + RecordSize.OfChange(change));
        if (change.IsIndexed)
            Add(_garbage.IndexKeys, KeyLayout.IndexKey(change.Key, position));
        if (change.IsDelete)
            MarkTombstone(change.Key, position, tombstones);
    }

    private void MarkTombstone(ReadOnlySpan<byte> key, ChangePosition position, NeighborLookup tombstones)
    {
        var version = tombstones.Find(key);
        var isInFormat4 = version.IsEmpty;
        if (isInFormat4 && PairLookup.TryGetIn(_reader, KeyLayout.Current, key, out var current))
            version = current.Span;
        if (version.IsEmpty || StoredVersion.PositionOf(version) != position)
            return;

        if (!tombstones.IsNeighbor)
        {
            EndTombstoneRun();
            _tombstoneRun.First = KeyLayout.Prefixed(KeyLayout.Deleted, key);
        }

        if (!isInFormat4)
            tombstones.Follow(key);

        // Once a run is long, only its last key matters.
        if (_tombstoneRun.Count++ > SinglesMax)
            RemoveLastTombstones(1);
        Add(_garbage.Tombstones, key.ToArray());
    }

    private void EndTombstoneRun()
    {
        // A tombstone of format 4 is a run of one key, and is not in the keyspace of the others.
        if (_tombstoneRun.Count > Math.Max(1, SinglesMax))
        {
            _garbage.TombstoneRuns.Push((_tombstoneRun.First, KeyLayout.After(KeyLayout.Deleted, _garbage.Tombstones[^1])));
            RemoveLastTombstones(SinglesMax + 1);
        }

        _tombstoneRun.Count = 0;
    }

    private void RemoveLastTombstones(int count)
    {
        for (var keys = _garbage.Tombstones; count > 0; count--)
        {
            _bytes -= keys[^1].Length + ArrayBytes;
            keys.RemoveAt(keys.Count - 1);
        }
    }

    private void EndRevision(ChangePosition last)
    {
        _revisionEnds.Add(last);
        _bytes += PositionBytes;

        // The step that deletes a run also deletes the times of its revisions, one by one.
        if (++_changeRun.Revisions >= _reader.Sizes.SweepRunLength)
            EndChangeRun(new(last.Main + 1, 0));
    }

    private void EndChangeRun(ChangePosition end)
    {
        if (!_writesRanges || _changeRun.Count <= SinglesMax)
            return;
        _garbage.ChangeRuns.Enqueue((end, _changeRun.Count, _changeRun.Bytes));
        _changeRun = default;
    }

    /// <summary>Moves the long runs out of the sorted values.</summary>
    private void ExtractValueRuns()
    {
        if (!_writesRanges)
            return;

        var values = CollectionsMarshal.AsSpan(_garbage.Values);
        var kept = 0;
        for (var (start, end) = (0, 1); start < values.Length; end++)
        {
            if (end < values.Length && AreNeighbors(values[end - 1], values[end]))
                continue;

            var run = values[start..end];
            if (run.Length > SinglesMax)
            {
                _garbage.ValueRuns.Push((run[0], run[^1], run.Length));
            }
            else
            {
                run.CopyTo(values[kept..]);
                kept += run.Length;
            }

            start = end;
        }

        CollectionsMarshal.SetCount(_garbage.Values, kept);
    }

    private bool AreNeighbors(ChangePosition left, ChangePosition right) =>
        right == left.Next || (right == new ChangePosition(left.Main + 1, 0) && _revisionEnds.BinarySearch(left) >= 0);

    private void Add(List<byte[]> keys, byte[] key)
    {
        keys.Add(key);
        _bytes += key.Length + ArrayBytes;
    }
}
