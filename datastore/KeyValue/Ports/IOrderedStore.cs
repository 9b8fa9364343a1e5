// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Ports;

/// <summary>
/// The storage backend of the state machine: a sorted map of byte strings with atomic batches. Keys are compared as unsigned bytes. There
/// is one writer at a time; reads can be concurrent.
/// </summary>
public interface IOrderedStore : IOrderedReader
{
    /// <summary>
    /// The first byte of the keys of large values. A store can keep them apart, and return them only from a value cursor.
    /// </summary>
    const byte ValueKeyspace = (byte)'V';

    /// <summary>The first byte of the keys of the history, whose oldest part each compaction deletes.</summary>
    const byte HistoryKeyspace = (byte)'H';

    /// <summary>Opens a view of the current contents. It can be used from any thread.</summary>
    IOrderedReader OpenView();

    /// <summary>Writes a batch atomically. After a crash, the store contains all batches up to some point, and no later batches.</summary>
    void Write(OrderedBatch batch);
}

public interface IOrderedReader : IDisposable
{
    /// <summary>Returns a copy of the value, or null if the key does not exist.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>Copies a value of a known length. Returns false if the key does not exist, or if its value has another length.</summary>
    /// <param name="rangeKeys">The number of keys in the range that is being read. It shows whether caching the value can help.</param>
    bool TryCopy(ReadOnlySpan<byte> key, Span<byte> target, long rangeKeys) =>
        Get(key) is { } value && value.Length == target.Length && value.AsSpan().TryCopyTo(target);

    /// <summary>Discards what the store has cached from its files, so that the next read of each record checks the disk.</summary>
    void EmptyCaches()
    {
    }

    /// <summary>Opens a cursor over the current contents. Position the cursor before reading from it.</summary>
    IOrderedCursor OpenCursor();

    /// <summary>
    /// Opens a cursor for keys before <paramref name="end"/>. Whether the cursor returns later keys is unspecified. Without this bound, a
    /// scan has to iterate over all deleted entries that follow its range.
    /// </summary>
    IOrderedCursor OpenCursor(byte[] end) => OpenCursor();

    /// <summary>Opens a cursor for <see cref="IOrderedStore.ValueKeyspace"/>. Whether it returns other keys is unspecified.</summary>
    IOrderedCursor OpenValueCursor() => OpenCursor();
}

/// <summary>Iterates over the keys in order. <see cref="Key"/> and <see cref="Value"/> are valid until the cursor moves.</summary>
public interface IOrderedCursor : IDisposable
{
    /// <summary>
    /// The number of deleted entries that the store has read and skipped since the cursor was opened. Read this property on the thread that
    /// moves the cursor.
    /// </summary>
    long SkippedEntries => 0;

    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    /// <summary>Moves to the first key that is greater than or equal to the given key. Returns false if there is none.</summary>
    bool SeekAtOrAfter(ReadOnlySpan<byte> key);

    /// <summary>Moves to the next key. Returns false if there is none.</summary>
    bool MoveNext();
}
