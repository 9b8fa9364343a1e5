// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counters that RocksDB keeps for each thread.</summary>
internal static class PerformanceCounters
{
    private const int BlockBytesRead = 3; // rocksdb_block_read_byte in rocksdb/c.h
    private const int DeletedEntriesSkipped = 11; // rocksdb_internal_delete_skipped_count in rocksdb/c.h
    private const int MemtableSeeks = 20; // rocksdb_seek_on_memtable_count in rocksdb/c.h

    /// <summary>
    /// A handle to the current thread's counters, valid until the thread exits. The handle is never freed, but occupies only a few bytes.
    /// </summary>
    [ThreadStatic]
    private static nint _context;

    /// <summary>The number of deleted entries that iterators on the current thread have skipped.</summary>
    public static long SkippedEntries => Read(DeletedEntriesSkipped);

    /// <summary>The number of seeks on the current thread. An iterator also seeks to skip more than eight versions of a key.</summary>
    public static long Seeks => Read(MemtableSeeks);

    /// <summary>The size of the blocks that the current thread has read from files, in bytes. Cached blocks do not count.</summary>
    public static long LoadedBytes => Read(BlockBytesRead);

    private static long Read(int metric)
    {
        if (_context == 0)
            _context = NativeRocks.CreatePerformanceContext();
        return (long)NativeRocks.GetPerformanceMetric(_context, metric);
    }
}
