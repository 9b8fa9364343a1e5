// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Ports;

/// <summary>
/// Keeps current versions and the recent history in memory, in front of the ordered store. Implementations must be thread-safe, because
/// views also use the cache. All keys are keys of the ordered store.
/// </summary>
internal interface IStoreCache
{
    /// <summary>Returns a copy of the record that is visible at the given revision, or null on a cache miss.</summary>
    byte[]? Get(ReadOnlySpan<byte> key, long revision);

    /// <summary>Offers a record that a view at the given revision has read from the ordered store. The cache may ignore it.</summary>
    void Add(ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> record);

    /// <summary>Opens a cursor for the history up to the given revision. It reads what the cache lacks from the store.</summary>
    IOrderedCursor OpenHistoryCursor(IOrderedReader ordered, long revision);

    /// <summary>Applies a sorted batch to the cache. Must be called before the batch is written to the ordered store.</summary>
    /// <param name="revision">The revision after the batch.</param>
    void Update(OrderedBatch batch, long revision);

    /// <summary>Clears the cache until the next revision, because versions have been rewritten or replaced without one.</summary>
    void Reset(long revision);
}
