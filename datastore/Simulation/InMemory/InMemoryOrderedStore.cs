// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.KeyValue.Ports;

namespace Raft.InMemory;

/// <summary>
/// An ordered store for tests. It is backed by an immutable sorted set, so opening a view and copying the store take constant time. Like a
/// disk, it copies keys and values when it reads and writes them.
/// </summary>
public sealed class InMemoryOrderedStore : IOrderedStore
{
    private volatile ImmutableSortedSet<Entry> _entries = ImmutableSortedSet.Create<Entry>(KeyOrder.Instance);

    /// <summary>Creates an empty store.</summary>
    public InMemoryOrderedStore()
    {
    }

    private InMemoryOrderedStore(ImmutableSortedSet<Entry> entries) => _entries = entries;

    /// <summary>All entries, in key order.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Content => _entries.Select(entry => (entry.Key, entry.Value));

    /// <summary>Returns an independent store with the same contents.</summary>
    public InMemoryOrderedStore Clone() => new(_entries);

    /// <summary>Replaces this store's contents with those of another store, as installing a snapshot does.</summary>
    public void ReplaceWith(InMemoryOrderedStore other) => _entries = other._entries;

    public IOrderedReader OpenView() => new InMemoryOrderedStore(_entries);

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        var entries = _entries;
        return entries.TryGetValue(new Entry(key.ToArray(), []), out var found) ? [.. found.Value] : null;
    }

    public IOrderedCursor OpenCursor() => new Cursor(_entries);

    public void Write(OrderedBatch batch)
    {
        var entries = _entries.ToBuilder();
        foreach (var write in batch.Writes)
        {
            var entry = new Entry(write.Key.ToArray(), write.Value.ToArray());
            if (write.Kind == OrderedWriteKind.DeleteRange)
            {
                var found = entries.IndexOf(entry);
                var next = found >= 0 ? found : ~found;
                while (next < entries.Count && write.Value.Span.SequenceCompareTo(entries[next].Key) > 0)
                    entries.Remove(entries[next]);
                continue;
            }

            entries.Remove(entry);
            if (write.Kind == OrderedWriteKind.Put)
                entries.Add(entry);
        }

        _entries = entries.ToImmutable();
    }

    public void Dispose()
    {
    }

    private readonly record struct Entry(byte[] Key, byte[] Value);

    private sealed class KeyOrder : IComparer<Entry>
    {
        public static readonly KeyOrder Instance = new();

        public int Compare(Entry x, Entry y) => x.Key.AsSpan().SequenceCompareTo(y.Key);
    }

    private sealed class Cursor(ImmutableSortedSet<Entry> entries) : IOrderedCursor
    {
        private int _index = -1;

        public ReadOnlySpan<byte> Key => entries[_index].Key;

        public ReadOnlySpan<byte> Value => entries[_index].Value;

        public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
        {
            var found = entries.IndexOf(new Entry(key.ToArray(), []));
            return MoveTo(found >= 0 ? found : ~found);
        }

        public bool MoveNext() => MoveTo(_index + 1);

        public void Dispose()
        {
        }

        private bool MoveTo(int index)
        {
            _index = index;
            return index >= 0 && index < entries.Count;
        }
    }
}
