// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>The RocksDB options for the store.</summary>
internal sealed class RocksSettings : IDisposable
{
    private const byte On = 1;
    private const int Warnings = 2;
    private const int BinaryAndHash = 1; // a hash index in each block speeds up point lookups
    private const int Uncompressed = 0;
    private const int Lz4 = 4;
    private const double FilterBitsPerKey = 10; // gives a Bloom filter false-positive rate of about 1%
    private const int TableFormat = 5;

    private const int BlockBytes = 8 * 1024;
    private const int MaxWriteBuffers = 3;
    private const int TargetFileBytes = 64 * 1024 * 1024;

    // Number of level-0 files that triggers a compaction into the next level. RocksDB's default is 4. With 16 files, a put uses 25% less
    // CPU time than with 8. Range reads are no slower, even though they merge all level-0 files.
    private const int Level0FilesMin = 16;

    // Level-0 file counts at which RocksDB throttles and stops writes, respectively, until compaction catches up.
    private const int Level0SlowdownFiles = 40;
    private const int Level0StopFiles = 60;

    // A file is compacted early if more than half of any 10,000 consecutive entries are tombstones, because every scan has to skip over
    // them.
    private const int DeletionWindow = 10_000;
    private const int DeletionsMax = 5_000;
    private const int LevelBaseBytes = 256 * 1024 * 1024;
    private const int InfoLogBytes = 1024 * 1024;
    private const int ManifestBytes = 16 * 1024 * 1024;

    // Sync files incrementally as they are written, because one large sync at the end would delay Raft log syncs.
    private const int BytesPerSync = 1024 * 1024;

    /// <param name="cache">The block cache. All generations share it, so that installing a snapshot does not double memory usage.</param>
    /// <param name="create">Whether to create the database if it does not exist.</param>
    public RocksSettings(StoreOptions options, BlockCache cache, bool create)
    {
        Options = NativeRocks.CreateOptions();
        NativeRocks.SetCreateIfMissing(Options, create ? On : (byte)0);
        NativeRocks.SetParanoidChecks(Options, On);
        NativeRocks.SetMaxBackgroundJobs(Options, options.BackgroundThreads);
        NativeRocks.SetBytesPerSync(Options, BytesPerSync);
        NativeRocks.SetMaxManifestFileSize(Options, ManifestBytes);
        NativeRocks.SetKeptLogFiles(Options, 2);
        NativeRocks.SetMaxLogFileSize(Options, InfoLogBytes);
        NativeRocks.SetStatsDumpPeriod(Options, 0);
        NativeRocks.SetInfoLogLevel(Options, Warnings);
        NativeRocks.SetWriteBufferSize(Options, (nuint)options.WriteBufferBytes);
        NativeRocks.SetMaxWriteBuffers(Options, MaxWriteBuffers);
        NativeRocks.SetTargetFileSize(Options, TargetFileBytes);
        NativeRocks.SetLevel0FilesMin(Options, Level0FilesMin);
        NativeRocks.SetLevel0SlowdownFiles(Options, Level0SlowdownFiles);
        NativeRocks.SetLevel0StopFiles(Options, Level0StopFiles);
        NativeRocks.SetLevelBaseBytes(Options, LevelBaseBytes);
        NativeRocks.SetDynamicLevelBytes(Options, On); // limits space amplification to about 10%
        NativeRocks.CompactOnDeletion(Options, DeletionWindow, DeletionsMax);
        SetCompression();
        SetTables(cache);
    }

    /// <summary>The native options handle.</summary>
    public nint Options { get; }

    /// <summary>Frees the options. A database that was opened with them has its own copy.</summary>
    public void Dispose() => NativeRocks.DestroyOptions(Options);

    /// <summary>Disables compression for level 0, because its files are soon merged into the next level.</summary>
    private unsafe void SetCompression()
    {
        ReadOnlySpan<int> levels = [Uncompressed, Lz4, Lz4, Lz4, Lz4, Lz4, Lz4];
        fixed (int* first = levels)
        {
            NativeRocks.SetCompressionPerLevel(Options, first, (nuint)levels.Length);
        }
    }

    private void SetTables(BlockCache cache)
    {
        var tables = NativeRocks.CreateTableOptions();
        NativeRocks.SetBlockCache(tables, cache.DangerousGetHandle());
        NativeRocks.SetBlockSize(tables, BlockBytes);
        NativeRocks.SetDataBlockIndex(tables, BinaryAndHash);
        NativeRocks.SetFormatVersion(tables, TableFormat);
        NativeRocks.SetFilterPolicy(tables, NativeRocks.CreateBloomFilter(FilterBitsPerKey));
        NativeRocks.SetWholeKeyFiltering(tables, On);
        NativeRocks.SetCacheIndexAndFilter(tables, On); // counts index and filter blocks towards the cache size
        NativeRocks.SetPinLevel0IndexAndFilter(tables, On);
        NativeRocks.SetBlockBasedTables(Options, tables);
        NativeRocks.DestroyTableOptions(tables);
        GC.KeepAlive(cache);
    }
}
