// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counters that RocksDB keeps for each thread.</summary>
internal static class PerformanceCounters
{
    // From rocksdb/c.h: internal_key_skipped_count, internal_delete_skipped_count, internal_recent_skipped_count, next_on_memtable_count.
    private const int KeysPassed = 10;
    private const int DeletionsSkipped = 11;
    private const int NewerKeysSkipped = 12;
    private const int BufferSteps = 21;

    /// <summary>A handle to the current thread's counters. Its finalizer frees it after the thread has exited.</summary>
    [ThreadStatic]
    private static Context? _context;

    /// <summary>The counts of the current thread's iterators, for <see cref="GetSkippedSince"/>.</summary>
    public static (long Deletions, long HiddenSteps) Skipped =>
        (Read(DeletionsSkipped), Read(BufferSteps) - Read(KeysPassed) - Read(NewerKeysSkipped));

    /// <summary>Returns the number of deleted entries that iterators on the current thread have skipped.</summary>
    /// <remarks>
    /// An iterator steps over each key that a range deletion in the same write buffer hides. RocksDB has no counter for these keys, but
    /// they are the steps that no other counter explains.
    /// </remarks>
    public static long GetSkippedSince((long Deletions, long HiddenSteps) before)
    {
        var now = Skipped;
        return Math.Max(now.Deletions - before.Deletions, now.HiddenSteps - before.HiddenSteps);
    }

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
