// SPDX-License-Identifier: Apache-2.0

namespace Raft.KeyValue.Ports;

/// <summary>
/// A cache of current versions in front of the ordered store. Implementations must be thread-safe, because views also use the cache. All
/// keys are ordered-store keys from the keyspace of current versions.
/// </summary>
internal interface IVersionCache
{
    /// <summary>Returns the version that is visible at the given revision, or null on a cache miss.</summary>
    byte[]? Get(ReadOnlySpan<byte> key, long revision);

    /// <summary>Caches a version that a view at the given revision read from the ordered store. The cache may ignore the version.</summary>
    void Add(ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> version);

    /// <summary>Applies a batch to the cache. Must be called before the batch is written to the ordered store.</summary>
    /// <param name="batch">The batch. Writes in other keyspaces are ignored.</param>
    /// <param name="revision">The revision after the batch.</param>
    void Update(OrderedBatch batch, long revision);

    /// <summary>Clears the cache until the next revision, because versions have been rewritten or replaced without one.</summary>
    void Reset(long revision);
}
