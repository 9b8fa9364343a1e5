// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counters that RocksDB keeps for each thread.</summary>
internal static class PerformanceCounters
{
    private const int DeletedEntriesSkipped = 11; // rocksdb_internal_delete_skipped_count in rocksdb/c.h

    /// <summary>A handle to the current thread's counters. Its finalizer frees it after the thread has exited.</summary>
    [ThreadStatic]
    private static Context? _context;

    /// <summary>The number of deleted entries that iterators on the current thread have skipped.</summary>
    public static long SkippedEntries => Read(DeletedEntriesSkipped);

    private static long Read(int metric)
    {
        _context ??= new Context();
        return (long)NativeRocks.GetPerformanceMetric(_context.Handle, metric);
    }

    private sealed class Context
    {
        ~Context() => NativeRocks.DestroyPerformanceContext(Handle);

        public nint Handle { get; } = NativeRocks.CreatePerformanceContext();
    }
}
