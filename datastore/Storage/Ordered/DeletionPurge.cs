// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// Keeps locks, queues and deleted prefixes fast. Scans skip deleted entries until a merge removes them, but that merge can rewrite all
/// keys. It therefore starts once the skipping has cost about as much as the merge will. Thread-safe.
/// </summary>
internal sealed class DeletionPurge(RocksDatabase database)
{
    /// <summary>The bytes that a merge rewrites in the time that a scan needs to skip one entry.</summary>
    private const int BytesPerEntry = 32;

    /// <summary>The fixed cost of a flush and a merge, in entries.</summary>
    private const long FixedEntries = 250_000;

    private long _skipped;
    private long _hidden;
    private long _limit = FixedEntries;
    private volatile SlowRange? _range;

    /// <summary>Whether a range waits for <see cref="Merge"/>, and the views that would keep its hidden keys have closed.</summary>
    public bool IsMergeDue => _range is { } range && !database.HasSnapshotBefore(range.Sequence);

    /// <summary>Counts entries that a flush removes, or the merge that RocksDB starts for a file with many deletions.</summary>
    public void AddSkipped(long entries)
    {
        if (!ReachesLimit(ref _skipped, entries))
        {
            return;
        }

        try
        {
            database.StartFlush();
        }
        catch (RocksException)
        {
            // The scan has succeeded. The next write reports that the disk has failed.
        }
    }

    /// <summary>Counts keys that a range deletion hides in its own file. RocksDB sees no reason to merge that file.</summary>
    /// <param name="last">With <paramref name="first"/>, a range that contains these keys. Empty if it has no end.</param>
    public void AddHidden(long keys, byte[] first, ReadOnlySpan<byte> last)
    {
        if (_range is null && ReachesLimit(ref _hidden, keys))
        {
            _range = new(first, last.ToArray(), database.LatestSequence);
        }
    }

    /// <summary>Rewrites the files of the range. After a failure, they stay as they were, and scans cause another attempt.</summary>
    public void Merge()
    {
        if (_range is { } range)
        {
            _ = database.TryCompact(database.DefaultFamily, range.First, range.Last);
            _range = null;
        }
    }

    private bool ReachesLimit(ref long count, long entries)
    {
        if (entries <= 0 || Interlocked.Add(ref count, entries) < Volatile.Read(ref _limit))
        {
            return false;
        }

        Volatile.Write(ref _limit, FixedEntries + (database.GetProperty("rocksdb.live-sst-files-size") / BytesPerEntry));
        Volatile.Write(ref count, 0);
        return true;
    }

    /// <param name="Sequence">A sequence number after that of the range deletion.</param>
    private sealed record SlowRange(byte[] First, byte[] Last, long Sequence);
}
