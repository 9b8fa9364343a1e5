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
    private const int PartitionedIndex = 2;
    private const double FilterBitsPerKey = 10; // gives a Bloom filter false-positive rate of about 1%
    private const int TableFormat = 5;

    private const int BlockBytes = 8 * 1024;

    // With long keys, the index of a file can be half as large as the file. A lookup loads only one partition of the index. With short
    // keys, the whole index fits into one or two partitions.
    private const int IndexPartitionBytes = 128 * 1024;
    private const int MaxWriteBuffers = 3;
    private const int TargetFileBytes = 64 * 1024 * 1024;

    // The fraction of a write buffer that its Bloom filter occupies. The version cache does not store absent keys, so without the filter,
    // each lookup of a new key would search the buffer.
    private const double MemtableFilterRatio = 0.01;

    // Level-0 file counts at which RocksDB throttles and stops writes, respectively, until compaction catches up.
    private const int Level0SlowdownFiles = 40;
    private const int Level0StopFiles = 60;

    // A file is compacted early if more than half of any 10,000 consecutive entries are tombstones, because every scan has to iterate over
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
        NativeRocks.SetMemtableFilterRatio(Options, MemtableFilterRatio);
        NativeRocks.SetMemtableWholeKeyFiltering(Options, On);
        NativeRocks.SetTargetFileSize(Options, TargetFileBytes);
        NativeRocks.SetLevel0FilesMin(Options, options.Level0FilesMin);
        NativeRocks.SetLevel0SlowdownFiles(Options, Level0SlowdownFiles);
        NativeRocks.SetLevel0StopFiles(Options, Level0StopFiles);
        NativeRocks.SetLevelBaseBytes(Options, LevelBaseBytes);
        NativeRocks.SetDynamicLevelBytes(Options, On); // limits space amplification to about 10%
        NativeRocks.CompactOnDeletion(Options, DeletionWindow, DeletionsMax);

        // By default, the thread that closes the last iterator on compacted files also deletes them. That thread can be the event loop, and
        // deleting large files is slow while the disk is busy.
        NativeRocks.SetAvoidBlockingIo(Options, On);

        // Without compression, the quota counts the bytes that the member has to process. With it, a client could store
        // values that are 250 times larger in memory than on disk.
        NativeRocks.SetCompression(Options, Uncompressed);
        SetTables(cache);
    }

    /// <summary>The native options handle.</summary>
    public nint Options { get; }

    /// <summary>Frees the options. A database that was opened with them has its own copy.</summary>
    public void Dispose() => NativeRocks.DestroyOptions(Options);

    private void SetTables(BlockCache cache)
    {
        var tables = NativeRocks.CreateTableOptions();
        NativeRocks.SetBlockCache(tables, cache.DangerousGetHandle());
        NativeRocks.SetBlockSize(tables, BlockBytes);
        NativeRocks.SetDataBlockIndex(tables, BinaryAndHash);
        NativeRocks.SetIndexType(tables, PartitionedIndex);
        NativeRocks.SetMetadataBlockSize(tables, IndexPartitionBytes);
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
