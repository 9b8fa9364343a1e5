// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.Serving.Caching;

/// <summary>
/// Keeps the newest changes of the history in memory, without gaps. Old revisions, replays and snapshots look up one change for each key,
/// which is many times slower in the ordered store. Thread-safe, with one writer.
/// </summary>
/// <remarks>
/// A change stays as it was committed, so it is valid for every view that includes its revision. A compaction deletes and shortens changes
/// only in the store. Readers cannot depend on that, because its progress differs between members.
/// </remarks>
internal sealed class RecentHistory
{
    private readonly Lock _lock = new();
    private readonly ChangeRing _changes;

    /// <summary>The ring holds all changes from this position on.</summary>
    private ChangePosition _first;

    /// <summary>The latest revision whose changes have been added. While a snapshot is being installed, views can be ahead of it.</summary>
    private long _revision;

    /// <param name="bytes">The size of the memory for the changes.</param>
    /// <param name="revision">The current revision of the store.</param>
    public RecentHistory(int bytes, long revision)
    {
        _changes = new(bytes);
        Reset(revision);
    }

    /// <summary>Returns a copy of a change that a view at the given revision includes, or null if it is not in memory.</summary>
    public byte[]? Get(ChangePosition position, long revision)
    {
        lock (_lock)
        {
            if (position.Main > revision || !Covers(position, revision))
                return null;

            var number = _changes.FindAtOrAfter(position);
            return number < _changes.End && _changes.GetPosition(number) == position ? _changes.GetRecord(number).ToArray() : null;
        }
    }

    /// <summary>Returns the number of the first change at or after a position. Each later change has the next number.</summary>
    /// <returns>Null unless all changes from the position to the given revision are in memory.</returns>
    public long? Find(ChangePosition position, long revision)
    {
        lock (_lock)
            return Covers(position, revision) ? _changes.FindAtOrAfter(position) : null;
    }

    /// <summary>Copies the change with a number. Returns false if newer changes have displaced it.</summary>
    /// <param name="position">The position of the change, or null if no change has that number yet.</param>
    public bool TryRead(long number, IBufferWriter<byte> record, out ChangePosition? position)
    {
        position = null;
        lock (_lock)
        {
            if (number < _changes.Oldest)
                return false;

            if (number < _changes.End)
            {
                position = _changes.GetPosition(number);
                record.Write(_changes.GetRecord(number));
            }

            return true;
        }
    }

    /// <inheritdoc cref="IStoreCache.Update"/>
    public void Update(OrderedBatch batch, long revision)
    {
        foreach (var (kind, key, record) in batch.Span)
        {
            if (kind != OrderedWriteKind.Put || key.Span[0] != KeyLayout.Changes)
                continue;

            // A compaction rewrites earlier changes.
            var position = KeyLayout.PositionOf(key.Span);
            if (position.Main > _revision)
                Add(position, record.Span);
        }

        lock (_lock)
            _revision = revision;
    }

    /// <summary>Discards all changes, and continues with those after the given revision.</summary>
    public void Reset(long revision)
    {
        lock (_lock)
        {
            _changes.Clear();
            _first = new(revision + 1, 0);
            _revision = revision;
        }
    }

    private bool Covers(ChangePosition position, long revision) => !_first.IsAfter(position) && revision <= _revision;

    /// <summary>Takes the lock for each change, so that a batch with a million changes delays no reader.</summary>
    private void Add(ChangePosition position, ReadOnlySpan<byte> record)
    {
        lock (_lock)
        {
            while (!_changes.TryAdd(position, record))
            {
                if (_changes.Oldest == _changes.End)
                {
                    // The record is larger than the ring.
                    _first = position.Next;
                    return;
                }

                _first = _changes.GetPosition(_changes.Oldest).Next;
                _changes.RemoveOldest();
            }
        }
    }
}
