// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.Serving.Caching;

/// <summary>One shard of the <see cref="VersionCache"/>. Keys are assigned to shards by hash. Thread-safe.</summary>
/// <remarks>
/// Entries are stored in a ring buffer, in which new entries overwrite the oldest ones. The index is a chained hash table: each bucket
/// holds the position of its newest entry, and each entry holds the position of the next entry in the chain. Positions increase
/// monotonically, so an entry has been overwritten if it is more than one buffer length behind the write position. The buffer starts
/// small, and reaches its full size before it overwrites anything.
/// </remarks>
internal sealed class VersionCacheShard(int bytes)
{
    private const int BytesPerBucket = 128;

    /// <summary>Beyond this size, a buffer gets its full size at once. Only the pages that are written take memory.</summary>
    private const int SmallBytesMax = 64 * 1024;

    /// <summary>
    /// The maximum length of a chain; older entries are dropped. The average length is below 2, but clients choose the keys and can make
    /// their hashes collide. Without the limit, each write of such a key would search thousands of entries.
    /// </summary>
    private const int ChainMax = 32;

    // The offsets of the fields in an entry header. The key and the version follow the header.
    private const int NextOffset = 0;
    private const int SinceOffset = 8;
    private const int HashOffset = 16;
    private const int KeyLengthOffset = 20;
    private const int VersionLengthOffset = 24;
    private const int CapacityOffset = 28;
    private const int HeaderBytes = 32;

    /// <summary>
    /// Spare bytes after each version. Revisions have a variable-length encoding, so a version can grow even if the size of its value is
    /// unchanged. Without spare bytes, it would have to be appended instead of overwritten in place, which would evict another key.
    /// </summary>
    private const int SpareBytes = 4;

    private const long None = -1;

    private readonly Lock _lock = new();
    private byte[] _ring = [];
    private long[] _buckets = [];
    private long _end;

    /// <summary>The revision of the last commit that changed a key in this shard.</summary>
    private long _lastCommit;

    public byte[]? Get(int hash, ReadOnlySpan<byte> key, long revision)
    {
        lock (_lock)
        {
            if (!Find(hash, key, out var position, out _))
                return null;
            var entry = GetEntry(position);
            return ReadLong(entry, SinceOffset) > revision
                ? null
                : entry.Slice(HeaderBytes + key.Length, ReadInt(entry, VersionLengthOffset)).ToArray();
        }
    }

    /// <summary>
    /// Adds a version read from a view, unless the shard has changed since the view's revision. In that case the version may be stale, and
    /// the entry for the newer version may already have been evicted.
    /// </summary>
    public void Add(int hash, ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> version)
    {
        lock (_lock)
        {
            if (_lastCommit <= revision)
                Set(hash, key, revision, version);
        }
    }

    public void Update(int hash, ReadOnlySpan<byte> key, long revision, ReadOnlySpan<byte> version)
    {
        lock (_lock)
        {
            _lastCommit = Math.Max(_lastCommit, revision);
            Set(hash, key, revision, version);
        }
    }

    public void Remove(int hash, ReadOnlySpan<byte> key, long revision)
    {
        lock (_lock)
        {
            _lastCommit = Math.Max(_lastCommit, revision);
            if (Find(hash, key, out var position, out var previous))
                Unlink(hash, position, previous);
        }
    }

    public void Reset(long revision)
    {
        lock (_lock)
        {
            // Views from before and after the reset can have this same revision, but store a version differently.
            (_end, _lastCommit) = (0, revision + 1);
            Array.Fill(_buckets, None);
        }
    }

    private void Set(int hash, ReadOnlySpan<byte> key, long since, ReadOnlySpan<byte> version)
    {
        if (Find(hash, key, out var position, out var previous))
        {
            var existing = GetEntry(position);
            if (ReadInt(existing, CapacityOffset) >= version.Length)
            {
                BinaryPrimitives.WriteInt32LittleEndian(existing[VersionLengthOffset..], version.Length);
                BinaryPrimitives.WriteInt64LittleEndian(existing[SinceOffset..], since);
                version.CopyTo(existing[(HeaderBytes + key.Length)..]);
                return;
            }

            Unlink(hash, position, previous);
        }

        var length = HeaderBytes + key.Length + version.Length + SpareBytes;
        if (length <= bytes / 8)
            Append(length, hash, key, since, version);
    }

    private void Append(int length, int hash, ReadOnlySpan<byte> key, long since, ReadOnlySpan<byte> version)
    {
        if (_ring.Length < bytes && _end + length > _ring.Length)
            Grow((2 * (_end + length)) + BytesPerBucket is < SmallBytesMax and var doubled ? (int)doubled : bytes);

        // An entry is never split. If this entry does not fit at the end of the buffer, wrap around to the start.
        var untilEnd = bytes - (int)(_end % bytes);
        if (untilEnd < length)
            _end += untilEnd;
        var position = _end;
        _end += length;

        var entry = GetEntry(position);
        BinaryPrimitives.WriteInt64LittleEndian(entry[NextOffset..], GetBucket(hash));
        BinaryPrimitives.WriteInt64LittleEndian(entry[SinceOffset..], since);
        BinaryPrimitives.WriteInt32LittleEndian(entry[HashOffset..], hash);
        BinaryPrimitives.WriteInt32LittleEndian(entry[KeyLengthOffset..], key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(entry[VersionLengthOffset..], version.Length);
        BinaryPrimitives.WriteInt32LittleEndian(entry[CapacityOffset..], version.Length + SpareBytes);
        key.CopyTo(entry[HeaderBytes..]);
        version.CopyTo(entry[(HeaderBytes + key.Length)..]);
        GetBucket(hash) = position;
    }

    private void Grow(int ringBytes)
    {
        List<long> positions = [];
        foreach (var newest in _buckets)
        {
            for (var position = newest; position != None; position = ReadLong(GetEntry(position), NextOffset))
                positions.Add(position);
        }

        // Moving a large buffer would lengthen a garbage collection, and write all of its pages.
        var ring = GC.AllocateUninitializedArray<byte>(ringBytes, pinned: ringBytes > SmallBytesMax);
        var buckets = new long[ringBytes / BytesPerBucket];
        _ring.AsSpan(0, (int)_end).CopyTo(ring);
        Array.Fill(buckets, None);
        (_ring, _buckets) = (ring, buckets);

        // A chain must lead from newer entries to older ones, because a search ends at the first one that has been overwritten.
        positions.Sort();
        foreach (var position in positions)
        {
            var entry = GetEntry(position);
            ref var bucket = ref GetBucket(ReadInt(entry, HashOffset));
            BinaryPrimitives.WriteInt64LittleEndian(entry[NextOffset..], bucket);
            bucket = position;
        }
    }

    /// <param name="position">The position of the entry.</param>
    /// <param name="previous">The position of the previous entry in the chain, or <see cref="None"/> if there is none.</param>
    private bool Find(int hash, ReadOnlySpan<byte> key, out long position, out long previous)
    {
        (position, previous) = (None, None);
        if (_ring.Length == 0)
            return false;
        var visited = 0;
        for (position = GetBucket(hash);
            position >= 0 && position >= _end - bytes;
            previous = position, position = ReadLong(GetEntry(position), NextOffset))
        {
            if (visited++ == ChainMax)
            {
                BinaryPrimitives.WriteInt64LittleEndian(GetEntry(previous)[NextOffset..], None);
                return false;
            }

            var entry = GetEntry(position);
            if (ReadInt(entry, HashOffset) == hash
                && ReadInt(entry, KeyLengthOffset) == key.Length
                && entry.Slice(HeaderBytes, key.Length).SequenceEqual(key))
            {
                return true;
            }
        }

        return false;
    }

    private void Unlink(int hash, long position, long previous)
    {
        var next = ReadLong(GetEntry(position), NextOffset);
        if (previous == None)
            GetBucket(hash) = next;
        else
            BinaryPrimitives.WriteInt64LittleEndian(GetEntry(previous)[NextOffset..], next);
    }

    private ref long GetBucket(int hash) => ref _buckets[(uint)hash / VersionCache.ShardsMax % (uint)_buckets.Length];

    private Span<byte> GetEntry(long position) => _ring.AsSpan((int)(position % bytes));

    private static long ReadLong(ReadOnlySpan<byte> entry, int offset) => BinaryPrimitives.ReadInt64LittleEndian(entry[offset..]);

    private static int ReadInt(ReadOnlySpan<byte> entry, int offset) => BinaryPrimitives.ReadInt32LittleEndian(entry[offset..]);
}
