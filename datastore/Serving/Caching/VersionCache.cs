// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol;

namespace Raft.Serving.Caching;

/// <summary>
/// Keeps recently read and written versions in memory. Each put looks up the version that it replaces, and a cache lookup is ten times
/// faster than a lookup in the ordered store. Thread-safe, with one writer.
/// </summary>
/// <remarks>
/// Readers use views of earlier revisions while the writer continues. Three rules prevent readers from seeing the wrong version:
/// <list type="number">
/// <item>
/// The writer updates the cache before the ordered store. A reader whose view includes a commit therefore never gets a cached version that
/// the commit replaced.
/// </item>
/// <item>Each version is stored with the first revision at which it is known to be current. Views of earlier revisions ignore it.</item>
/// <item>A reader adds a version to the cache only if the key's shard has not changed since the revision of its view.</item>
/// </list>
/// The absence of a key is never cached: compaction deletes tombstones without a new revision, and an earlier view must still
/// find the history of such a key.
/// </remarks>
internal sealed class VersionCache
{
    /// <summary>
    /// The maximum number of shards. Shards divide the hash by this number when choosing a bucket, to discard the bits that selected the
    /// shard.
    /// </summary>
    public const int ShardsMax = 64;

    private const int ShardBytesMin = 64 * 1024;

    private readonly VersionCacheShard[] _shards;

    /// <summary>
    /// The latest revision applied to the cache. While a snapshot is being installed, views can be at a later revision. Such views must
    /// bypass the cache, because its entries are stale.
    /// </summary>
    private long _revision;

    /// <param name="bytes">The approximate size of the cache, in bytes.</param>
    public VersionCache(long bytes)
    {
        var shards = (int)Math.Clamp(bytes / ShardBytesMin, 1, ShardsMax);
        var shardBytes = (int)Math.Clamp(bytes / shards, ShardBytesMin, 1 << 30);
        _shards = [.. Enumerable.Range(0, shards).Select(_ => new VersionCacheShard(shardBytes))];
    }

    public byte[]? Get(ReadOnlySpan<byte> key, long revision)
    {
        var hash = HashOf(key);
        return revision <= Volatile.Read(ref _revision) ? GetShard(hash).Get(hash, key, revision) : null;
    }

    public void Add(ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> version)
    {
        var hash = HashOf(key);
        if (revision <= Volatile.Read(ref _revision))
            GetShard(hash).Add(hash, key, revision, version);
    }

    public void Update(OrderedBatch batch, long revision)
    {
        foreach (var (kind, key, value) in batch.Span)
        {
            if (key.Span[0] != KeyLayout.Current)
                continue;
            var hash = HashOf(key.Span);
            if (kind == OrderedWriteKind.Put)
                GetShard(hash).Update(hash, key.Span, revision, value.Span);
            else
                GetShard(hash).Remove(hash, key.Span, revision);
        }

        Volatile.Write(ref _revision, revision);
    }

    public void Reset(long revision)
    {
        foreach (var shard in _shards)
            shard.Reset(revision);
        Volatile.Write(ref _revision, revision);
    }

    /// <summary>
    /// Hashes a key. The hash is deterministic across processes, so that the simulator can reproduce which versions are evicted.
    /// </summary>
    private static int HashOf(ReadOnlySpan<byte> key) => (int)Crc32C.Compute(key);

    private VersionCacheShard GetShard(int hash) => _shards[(uint)hash % (uint)_shards.Length];
}
