// SPDX-License-Identifier: Apache-2.0

using System.Numerics;

namespace Raft.Storage.Rocks;

/// <summary>A cache of the blocks of table files. Thread-safe.</summary>
/// <remarks>It is an LRU cache, because RocksDB's C API cannot empty its other kind, and no read can bypass a cache.</remarks>
internal sealed class BlockCache : IDisposable
{
    /// <summary>Each shard has a lock of its own. It must have space for several filters, which can take some MiB each.</summary>
    private const long ShardBytesMin = 12 << 20;

    private readonly Lock _lock = new();
    private readonly nuint _bytes;

    public BlockCache(long bytes)
    {
        _bytes = (nuint)bytes;
        var shards = Math.Clamp(bytes / ShardBytesMin, 1, 64);
        var options = NativeRocks.CreateCacheOptions();
        NativeRocks.SetInitialCapacity(options, _bytes);
        NativeRocks.SetShardBits(options, BitOperations.Log2((ulong)shards));
        Handle = NativeRocks.CreateCache(options);
        NativeRocks.DestroyCacheOptions(options);
    }

    public nint Handle { get; private set; }

    /// <summary>Evicts all blocks that no read is using.</summary>
    public void Empty()
    {
        lock (_lock)
        {
            // A view can outlive its store.
            if (Handle != 0)
            {
                NativeRocks.SetCapacity(Handle, 0);
                NativeRocks.SetCapacity(Handle, _bytes);
            }
        }
    }

    /// <summary>Releases this reference. Options and databases that use the cache have their own.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            NativeRocks.DestroyCache(Handle);
            Handle = 0;
        }
    }
}
