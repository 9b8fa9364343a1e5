// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.KeyValue.Ports;

/// <summary>A batch of writes that are applied atomically and in order.</summary>
public sealed class OrderedBatch
{
    private readonly List<OrderedWrite> _writes = [];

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

    /// <summary>Deletes all keys from the start (inclusive) to the end (exclusive).</summary>
    public void DeleteRange(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end) =>
        _writes.Add(new(OrderedWriteKind.DeleteRange, start, end));

    /// <summary>Removes all writes, so that the batch can be reused.</summary>
    public void Clear() => _writes.Clear();

    internal void Add(OrderedWrite write) => _writes.Add(write);

    internal void EnsureCapacity(int count) => _writes.EnsureCapacity(count);

    /// <summary>Sorts the writes by key. Each key must occur only once.</summary>
    internal void SortByKey() =>
        CollectionsMarshal.AsSpan(_writes).Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));

    /// <summary>
    /// Sorts a large batch one keyspace at a time. Large batches are mostly range deletes, whose writes are already sorted within each
    /// keyspace (the first byte of a key).
    /// </summary>
    internal void SortManyByKey()
    {
        var keyspaces = new SortedDictionary<byte, List<OrderedWrite>>();
        foreach (var write in _writes)
        {
            var keyspace = write.Key.Span[0];
            if (!keyspaces.TryGetValue(keyspace, out var writes))
                keyspaces.Add(keyspace, writes = []);
            writes.Add(write);
        }

        _writes.Clear();
        foreach (var writes in keyspaces.Values)
        {
            var span = CollectionsMarshal.AsSpan(writes);
            var sorted = 1;
            while (sorted < span.Length && span[sorted - 1].Key.Span.SequenceCompareTo(span[sorted].Key.Span) < 0)
                sorted++;
            if (sorted < span.Length)
                span.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
            _writes.AddRange(writes);
        }
    }
}

public enum OrderedWriteKind : byte
{
    /// <summary>Sets a key.</summary>
    Put,

    Delete,

    DeleteRange,
}

/// <summary>A single write in a batch.</summary>
/// <param name="Key">The key, or the start of a range.</param>
/// <param name="Value">The value, or the exclusive end of a range.</param>
public readonly record struct OrderedWrite(OrderedWriteKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);
