// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.KeyValue.Ports;

/// <summary>A batch of writes that are applied atomically and in order.</summary>
public sealed class OrderedBatch
{
    /// <summary>The writes that usually follow a large delete, such as the store's state. A full list would double for them.</summary>
    private const int LaterWrites = 1_000;

    private List<OrderedWrite> _writes = [];
    private List<OrderedWrite> _spare = [];

    public IReadOnlyList<OrderedWrite> Writes => _writes;

    /// <summary>The writes, for fast iteration. Valid until the batch is modified.</summary>
    public ReadOnlySpan<OrderedWrite> Span => CollectionsMarshal.AsSpan(_writes);

    internal int Count => _writes.Count;

    internal OrderedWrite this[int index]
    {
        get => _writes[index];
        set => _writes[index] = value;
    }

    public void Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => _writes.Add(new(OrderedWriteKind.Put, key, value));

    /// <summary>Deletes a key. Has no effect if the key does not exist.</summary>
    public void Delete(ReadOnlyMemory<byte> key) => _writes.Add(new(OrderedWriteKind.Delete, key, default));

    /// <summary>Deletes the keys from <paramref name="first"/> to before <paramref name="end"/>, which are in the same keyspace.</summary>
    public void DeleteRange(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) =>
        _writes.Add(new(OrderedWriteKind.DeleteRange, first, end));

    /// <summary>Removes all writes, so that the batch can be reused.</summary>
    public void Clear() => _writes.Clear();

    internal void Add(OrderedWrite write) => _writes.Add(write);

    internal void Reserve(int writes) => _writes.EnsureCapacity(Count + writes + LaterWrites);

    /// <summary>Sorts the writes by key. Each key must occur only once.</summary>
    /// <remarks>
    /// The writes are first grouped by keyspace (the first byte of a key) with a stable counting sort. Many groups are then already in
    /// order, such as the history and the keys of a range delete.
    /// </remarks>
    internal void SortByKey()
    {
        Span<int> ends = stackalloc int[byte.MaxValue + 2];
        foreach (ref readonly var write in Span)
            ends[write.Key.Span[0] + 1]++;
        for (var keyspace = 1; keyspace < ends.Length; keyspace++)
            ends[keyspace] += ends[keyspace - 1];

        // The lists swap their roles. Without the same reserve, the spare list would double in a later batch of this size.
        if (_spare.Capacity < Count)
            _spare.Capacity = Math.Min(_writes.Capacity, Count + LaterWrites);

        CollectionsMarshal.SetCount(_spare, _writes.Count);
        var grouped = CollectionsMarshal.AsSpan(_spare);
        foreach (ref readonly var write in Span)
            grouped[ends[write.Key.Span[0]]++] = write;
        (_writes, _spare) = (_spare, _writes);
        _spare.Clear();

        for (var start = 0; start < grouped.Length;)
        {
            var end = ends[grouped[start].Key.Span[0]];
            SortIfNeeded(grouped[start..end]);
            start = end;
        }
    }

    /// <summary>Inserts range deletions before the sorted writes, and removes the deletions that they make unnecessary.</summary>
    internal void Prepend(List<OrderedWrite> ranges)
    {
        if (ranges.Count == 0)
            return;

        ranges.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        var next = 0;
        _writes.RemoveAll(write =>
        {
            while (next < ranges.Count && ranges[next].Value.Span.SequenceCompareTo(write.Key.Span) <= 0)
                next++;
            return write.Kind == OrderedWriteKind.Delete
                && next < ranges.Count && ranges[next].Key.Span.SequenceCompareTo(write.Key.Span) <= 0;
        });
        _writes.InsertRange(0, ranges);
    }

    private static void SortIfNeeded(Span<OrderedWrite> writes)
    {
        var sorted = 1;
        while (sorted < writes.Length && writes[sorted - 1].Key.Span.SequenceCompareTo(writes[sorted].Key.Span) < 0)
            sorted++;
        if (sorted < writes.Length)
            writes.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
    }
}

public enum OrderedWriteKind : byte
{
    /// <summary>Sets a key.</summary>
    Put,

    Delete,

    /// <summary>Deletes the keys from the write's key to before its value.</summary>
    DeleteRange,
}

/// <summary>A single write in a batch.</summary>
public readonly record struct OrderedWrite(OrderedWriteKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
