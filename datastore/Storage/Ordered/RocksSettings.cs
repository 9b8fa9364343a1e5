// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// The RocksDB options for the store. All generations share them and their cache, so that installing a snapshot does not double memory
/// usage.
/// </summary>
internal sealed class RocksSettings : IDisposable
{
    // A file is merged early if most of some consecutive entries are deletions, because each scan of their range has to skip them.
    private const int DeletionWindow = 500;
    private const int DeletionsMax = 400;

    private const int ValueBlockBytes = 4 << 10;

    /// <summary>Large values have their own cache, so that they cannot evict the keys.</summary>
    private const int ValueCacheBytes = 32 << 20;

    private static readonly string[] Common =
    [
        "paranoid_checks=true",
        "atomic_flush=true",
        "max_manifest_file_size=16M",
        // Each shard gets an equal part of max_open_files. Of the default 64, some are full long before the limit is reached.
        "table_cache_numshardbits=2",
        "info_log_level=WARN_LEVEL;keep_log_file_num=2;max_log_file_size=1M;stats_dump_period_sec=0",
        // Syncs of the Raft log queue behind the data of flushes and merges, so only a little of that may be in flight.
        // Throttling RocksDB's threads instead lengthens the write pauses, and direct I/O gains at most 4%.
        "bytes_per_sync=256K",
        $"strict_bytes_per_sync={(OperatingSystem.IsLinux() && Disk.LinuxFileCalls.CanWaitForEarlierWrites() ? "true" : "false")}",
        // Otherwise, the thread that closes the last iterator on obsolete files deletes them. That thread can be the event loop.
        "avoid_unnecessary_blocking_io=true",
        $"max_write_buffer_number={RocksDatabase.WriteBuffersMax}",
        "level_compaction_dynamic_level_bytes=true",
        "compression=kNoCompression",
        // Without this filter, each lookup of an absent key would search the write buffer.
        "memtable_prefix_bloom_size_ratio=0.01;memtable_whole_key_filtering=true",
        // The first read after a range deletion sorts all others in the write buffer, so their number starts a flush.
        "memtable_max_range_deletions=500",
    ];

    private static readonly string[] KeyTables =
    [
        "block_size=8K;data_block_index_type=kDataBlockBinaryAndHash",
        // With long keys, the index of a file can be half as large as the file. A lookup loads only one partition of it.
        "index_type=kTwoLevelIndexSearch;metadata_block_size=128K",
        "cache_index_and_filter_blocks=true;pin_l0_filter_and_index_blocks_in_cache=true",
    ];

    /// <summary>The indexes of large values stay in memory, and take about 0.5% of their size.</summary>
    private static readonly string[] ValueTables = [$"block_size={ValueBlockBytes}", "index_block_restart_interval=8"];

    /// <summary>
    /// Each large value is compressed by itself, so a lookup decompresses no other. The text that values share comes from a dictionary,
    /// which each file samples from its first MiB. RocksDB stops trying while values do not shrink.
    /// </summary>
    private const string ValueCompression =
        "compression=kZSTD;compression_opts={level=1;max_dict_bytes=32768;max_dict_buffer_bytes=1048576;auto_skip=true}";

    /// <summary>RocksDB throttles and stops writes at these numbers of unmerged files.</summary>
    private const string Stalls = "level0_slowdown_writes_trigger=40;level0_stop_writes_trigger=60";

    /// <summary>
    /// After a flush has found no space, RocksDB continues once the free space exceeds the write buffer with which it was opened. That is
    /// therefore small, until <see cref="Shape"/> sets the real size.
    /// </summary>
    private const string InitialBuffers = "write_buffer_size=2M;arena_block_size=1M";

    private readonly (string Keys, string Values) _shapes;
    private readonly BlockCache _keyCache;
    private readonly BlockCache _valueCache = new(ValueCacheBytes);

    public RocksSettings(StoreOptions options)
    {
        _shapes = (
            $"{Stalls};write_buffer_size={options.WriteBufferBytes};level0_file_num_compaction_trigger={options.Level0FilesMin};"
            + "max_bytes_for_level_base=268435456;target_file_size_base=67108864;max_compaction_bytes=1677721600",
            // Small levels and merges limit the space of deleted values, and the space that a merge needs.
            $"{Stalls};write_buffer_size={options.WriteBufferBytes / 2};level0_file_num_compaction_trigger=4;"
            + "max_bytes_for_level_base=67108864;target_file_size_base=33554432;max_compaction_bytes=268435456");
        _keyCache = new(options.BlockCacheBytes);
        SetCache(Keys, _keyCache);
        Configure(
            Keys,
            KeyTables,
            $"max_open_files={options.OpenFilesMax ?? -1}",
            $"max_background_jobs={options.BackgroundThreads}",
            _shapes.Keys);
        NativeRocks.CompactOnDeletion(Keys, DeletionWindow, DeletionsMax);
        SetCache(Values, _valueCache);
        Configure(
            Values,
            ValueTables,
            _shapes.Values,
            ValueCompression,
            // Until the first Shape, which knows how large a merge may be.
            "disable_auto_compactions=true",
            // Otherwise, RocksDB compresses each file of the last level once more, in case an open view has kept deleted values in it.
            // A later merge removes them, or the space policy if they add up. The delay is ten years.
            "bottommost_file_compaction_delay=315360000");
        if (options.SpaceWait is not null)
        {
            Parse(Keys, InitialBuffers);
            Parse(Values, InitialBuffers);
        }
    }

    /// <summary>The options of the database and of its default column family.</summary>
    public nint Keys { get; } = NativeRocks.CreateOptions();

    /// <summary>The options of the column family of large values.</summary>
    public nint Values { get; } = NativeRocks.CreateOptions();

    public Trash Trash { get; } = new(TimeProvider.System);

    /// <summary>
    /// Whether a list can find a value's block in the cache again: if it holds further values, or if the whole range fits. Otherwise,
    /// caching costs time, and evicts the values of other clients.
    /// </summary>
    public static bool IsWorthCaching(int valueBytes, long rangeKeys) =>
        valueBytes < ValueBlockBytes || valueBytes * rangeKeys < ValueCacheBytes;

    /// <summary>Sets the sizes of files, levels and merges. Small ones need little free space, but write more in total.</summary>
    /// <param name="fileBytes">The size of small files, or null for the usual sizes.</param>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void Shape(RocksDatabase database, long? fileBytes)
    {
        // Writes must not wait for a merge that lacks space, because only deletes can free it.
        var tight = "level0_slowdown_writes_trigger=10000;level0_stop_writes_trigger=10000;level0_file_num_compaction_trigger=2;"
            + $"write_buffer_size={fileBytes};max_bytes_for_level_base={2 * fileBytes};"
            + $"target_file_size_base={fileBytes};max_compaction_bytes={4 * fileBytes}";
        database.SetOptions(database.DefaultFamily, fileBytes is null ? _shapes.Keys : tight);
        if (database.ValueFamily is { } values)
        {
            database.SetOptions(values, $"{(fileBytes is null ? _shapes.Values : tight)};disable_auto_compactions=false");
        }
    }

    public void EmptyCaches()
    {
        _keyCache.Empty();
        _valueCache.Empty();
    }

    /// <summary>Sets whether opening a missing database creates it.</summary>
    public void SetCreate(bool creates) => Parse(Keys, creates ? "create_if_missing=true" : "create_if_missing=false");

    /// <summary>Frees the options. A database that was opened with them has its own copy.</summary>
    public void Dispose()
    {
        NativeRocks.DestroyOptions(Keys);
        NativeRocks.DestroyOptions(Values);
        _keyCache.Dispose();
        _valueCache.Dispose();
        Trash.Spread(spreads: false);
    }

    private static void SetCache(nint options, BlockCache cache)
    {
        var tables = NativeRocks.CreateTableOptions();
        NativeRocks.SetBlockCache(tables, cache.Handle);
        NativeRocks.SetBlockBasedTables(options, tables);
        NativeRocks.DestroyTableOptions(tables);
    }

    private static void Configure(nint options, string[] tables, params string[] settings)
    {
        var factory = $"block_based_table_factory={{format_version=5;filter_policy=bloomfilter:10;{string.Join(';', tables)}}}";
        Parse(options, string.Join(';', [.. Common, factory, .. settings]));
    }

    private static void Parse(nint options, string text)
    {
        var error = nint.Zero;
        NativeRocks.ParseOptions(options, text, options, ref error);
        RocksException.ThrowIf(error);
    }
}
