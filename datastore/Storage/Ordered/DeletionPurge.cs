// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// Keeps locks and queues fast. Scans skip deleted entries until a flush and the merge that it causes remove them, but that merge can
/// rewrite all keys. It therefore starts once the skipping has cost about as much as the merge will. Thread-safe.
/// </summary>
internal sealed class DeletionPurge(RocksDatabase database)
{
    /// <summary>The bytes that a merge rewrites in the time that a scan needs to skip one entry.</summary>
    private const int BytesPerEntry = 32;

    /// <summary>The fixed cost of a flush and a merge, in entries.</summary>
    private const long FixedEntries = 250_000;

    private long _skipped;
    private long _limit = FixedEntries;

    public void AddSkipped(long entries)
    {
        if (entries == 0 || Interlocked.Add(ref _skipped, entries) < Volatile.Read(ref _limit))
        {
            return;
        }

        Volatile.Write(ref _limit, FixedEntries + (database.GetProperty("rocksdb.live-sst-files-size") / BytesPerEntry));
        Volatile.Write(ref _skipped, 0);
        try
        {
            database.StartFlush();
        }
        catch (RocksException)
        {
            // The scan has succeeded. The next write reports that the disk has failed.
        }
    }
}
