// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>Counters that RocksDB keeps for each thread.</summary>
internal static class PerformanceCounters
{
    // From rocksdb/c.h: user_key_comparison_count, internal_key_skipped_count, internal_delete_skipped_count,
    // internal_recent_skipped_count, next_on_memtable_count.
    private const int KeysCompared = 0;
    private const int KeysPassed = 10;
    private const int DeletionsSkipped = 11;
    private const int NewerKeysSkipped = 12;
    private const int BufferSteps = 21;

    /// <summary>A handle to the current thread's counters. Its finalizer frees it after the thread has exited.</summary>
    [ThreadStatic]
    private static Context? _context;

    /// <summary>The number of times that the current thread has compared two keys.</summary>
    public static long Comparisons => Read(KeysCompared);

    /// <summary>The entries that the current thread's iterators have skipped.</summary>
    public static SkippedCounts Skipped
    {
        get
        {
            // An iterator steps over each key that a range deletion in the same write buffer hides. RocksDB has no counter for these
            // keys, but they are the steps that no other counter explains.
            var newer = Read(NewerKeysSkipped);
            return new(Read(DeletionsSkipped), Read(BufferSteps) - Read(KeysPassed) - newer, newer);
        }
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

/// <param name="HiddenSteps">The steps in write buffers, less the keys that were visible anywhere.</param>
/// <param name="Newer">The entries that were written after the iterator's snapshot.</param>
internal readonly record struct SkippedCounts(long Deletions, long HiddenSteps, long Newer)
{
    /// <summary>Returns the number of deleted entries that were skipped after an earlier reading.</summary>
    public long GetDeletedSince(SkippedCounts before) => Math.Max(Deletions - before.Deletions, HiddenSteps - before.HiddenSteps);
}
