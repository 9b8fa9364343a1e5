// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counters that RocksDB keeps for each thread.</summary>
internal static class PerformanceCounters
{
    private const int DeletedEntriesSkipped = 11; // rocksdb_internal_delete_skipped_count in rocksdb/c.h

    /// <summary>
    /// A handle to the current thread's counters, valid until the thread exits. The handle is never freed, but occupies only a few bytes.
    /// </summary>
    [ThreadStatic]
    private static nint _context;

    /// <summary>The number of deleted entries that iterators on the current thread have skipped.</summary>
    public static long SkippedEntries
    {
        get
        {
            if (_context == 0)
                _context = NativeRocks.CreatePerformanceContext();
            return (long)NativeRocks.GetPerformanceMetric(_context, DeletedEntriesSkipped);
        }
    }
}
