// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

/// <summary>
/// Bindings for the RocksDB C API (rocksdb/c.h). The RocksDB .NET wrapper is not used because it generates code at run time, which native
/// AOT compilation does not support. Initialize <c>error</c> parameters to zero; see <see cref="RocksException.ThrowIf"/>.
/// </summary>
/// <remarks>
/// Functions that only access memory are marked with <see cref="SuppressGCTransitionAttribute"/>, which makes the call cheaper. A scan
/// calls three such functions per key.
/// </remarks>
internal static unsafe partial class NativeRocks
{
    private const string Library = "rocksdb";

    [LibraryImport(Library, EntryPoint = "rocksdb_free")]
    internal static partial void Free(nint memory);

    // Database options
    [LibraryImport(Library, EntryPoint = "rocksdb_options_create")]
    internal static partial nint CreateOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_options_destroy")]
    internal static partial void DestroyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_options_from_string", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void ParseOptions(nint defaults, string text, nint options, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_block_based_table_factory")]
    internal static partial void SetBlockBasedTables(nint options, nint tables);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_add_compact_on_deletion_collector_factory")]
    internal static partial void CompactOnDeletion(nint options, nuint window, nuint deletions);

    [LibraryImport(Library, EntryPoint = "rocksdb_set_options_cf", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial void SetOptions(nint database, nint family, int count, string[] names, string[] values, ref nint error);

    // The file manager, which limits the disk space of merges, and the rate of deletions
    [LibraryImport(Library, EntryPoint = "rocksdb_create_default_env")]
    internal static partial nint GetDefaultEnvironment();

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_manager_create")]
    internal static partial nint CreateFileManager(nint environment);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_manager_destroy")]
    internal static partial void DestroyFileManager(nint manager);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_set_sst_file_manager")]
    internal static partial void SetFileManager(nint options, nint manager);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_manager_set_max_allowed_space_usage")]
    internal static partial void SetAllowedSpace(nint manager, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_manager_set_compaction_buffer_size")]
    internal static partial void SetCompactionBuffer(nint manager, ulong bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_manager_get_total_size")]
    internal static partial ulong GetManagedBytes(nint manager);

    // Table options
    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_create")]
    internal static partial nint CreateTableOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_destroy")]
    internal static partial void DestroyTableOptions(nint tables);

    [LibraryImport(Library, EntryPoint = "rocksdb_block_based_options_set_block_cache")]
    internal static partial void SetBlockCache(nint tables, nint cache);

    [LibraryImport(Library, EntryPoint = "rocksdb_lru_cache_options_create")]
    internal static partial nint CreateCacheOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_lru_cache_options_set_capacity")]
    internal static partial void SetInitialCapacity(nint options, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_lru_cache_options_set_num_shard_bits")]
    internal static partial void SetShardBits(nint options, int bits);

    [LibraryImport(Library, EntryPoint = "rocksdb_lru_cache_options_destroy")]
    internal static partial void DestroyCacheOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_create_lru_opts")]
    internal static partial nint CreateCache(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_set_capacity")]
    internal static partial void SetCapacity(nint cache, nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_cache_destroy")]
    internal static partial void DestroyCache(nint cache);

    // Databases
    [LibraryImport(Library, EntryPoint = "rocksdb_open_column_families", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint Open(
        nint options, string path, int count, string[] names, nint* familyOptions, nint* families, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_open_for_read_only_column_families", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint OpenReadOnly(
        nint options, string path, int count, string[] names, nint* familyOptions, nint* families, byte failsIfLogExists, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_verify_checksum")]
    internal static partial void VerifyChecksums(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint* ListFamilies(nint options, string path, out nuint count, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_list_column_families_destroy")]
    internal static partial void DestroyFamilyList(nint* names, nuint count);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_column_family", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint CreateFamily(nint database, nint options, string name, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_handle_destroy")]
    internal static partial void DestroyFamily(nint family);

    [LibraryImport(Library, EntryPoint = "rocksdb_close")]
    internal static partial void Close(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_property_int_cf", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int GetProperty(nint database, nint family, string name, out ulong value);

    [LibraryImport(Library, EntryPoint = "rocksdb_property_value_cf", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint GetTextProperty(nint database, nint family, string name);

    [LibraryImport(Library, EntryPoint = "rocksdb_flush_cfs")]
    internal static partial void Flush(nint database, nint options, nint* families, int count, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_create")]
    internal static partial nint CreateFlushOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_set_wait")]
    internal static partial void SetWaitForFlush(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_flushoptions_set_allow_write_stall")]
    internal static partial void SetAllowWriteStall(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_compact_range_cf_opt")]
    internal static partial void CompactRange(
        nint database, nint family, nint options, byte* from, nuint fromBytes, byte* until, nuint untilBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_suggest_compact_range_cf")]
    internal static partial void SuggestCompaction(
        nint database, nint family, byte* from, nuint fromBytes, byte* until, nuint untilBytes, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_disable_manual_compaction")]
    internal static partial void DisableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_enable_manual_compaction")]
    internal static partial void EnableManualCompaction(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_create")]
    internal static partial nint CreateCompactOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_compactoptions_set_bottommost_level_compaction")]
    internal static partial void SetLastLevelCompaction(nint options, byte mode);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_latest_sequence_number")]
    internal static partial ulong GetLatestSequence(nint database);

    // Checkpoints
    [LibraryImport(Library, EntryPoint = "rocksdb_disable_file_deletions")]
    internal static partial void DisableFileDeletions(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_enable_file_deletions")]
    internal static partial void EnableFileDeletions(nint database, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_options_create")]
    internal static partial nint CreateLiveFileOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_get_livefiles_storage_info")]
    internal static partial nint ListLiveFiles(nint database, nint options, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_count")]
    internal static partial nuint CountLiveFiles(nint files);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_relative_filename")]
    internal static partial nint GetLiveFileName(nint files, nuint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_size")]
    internal static partial ulong GetLiveFileBytes(nint files, nuint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_replacement_contents")]
    internal static partial byte* GetLiveFileContent(nint files, nuint index, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_storage_info_destroy")]
    internal static partial void DestroyLiveFiles(nint files);

    // Errors of flushes and merges
    [LibraryImport(Library, EntryPoint = "rocksdb_options_create_copy")]
    internal static partial nint CopyOptions(nint options);

    [LibraryImport(Library, EntryPoint = "rocksdb_eventlistener_create")]
    internal static partial nint CreateListener(
        nint state, nint release, nint onFlushBegun, nint onFlushed, nint onMergeBegun, nint onMerged, nint onPartBegun, nint onPartMerged,
        nint onIngested, nint onError, nint onStallChanged, nint onBufferSealed);

    [LibraryImport(Library, EntryPoint = "rocksdb_options_add_eventlistener")]
    internal static partial void AddListener(nint options, nint listener);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionjobinfo_input_files_count")]
    internal static partial nuint CountMergeInputs(nint merge);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionjobinfo_input_file_at")]
    internal static partial nint GetMergeInput(nint merge, nuint index, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionjobinfo_output_files_count")]
    internal static partial nuint CountMergeOutputs(nint merge);

    [LibraryImport(Library, EntryPoint = "rocksdb_compactionjobinfo_output_file_at")]
    internal static partial nint GetMergeOutput(nint merge, nuint index, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_status_ptr_get_error")]
    internal static partial void GetStatusError(nint status, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_reset_status")]
    internal static partial void ResetStatus(nint status);

    // Writes
    [LibraryImport(Library, EntryPoint = "rocksdb_write")]
    internal static partial void Write(nint database, nint options, nint batch, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_create")]
    internal static partial nint CreateWriteOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_writeoptions_disable_WAL")]
    internal static partial void DisableLog(nint options, int value);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_create_with_params")]
    internal static partial nint CreateBatch(nuint reservedBytes, nuint bytesMax, nuint checksumBytes, nuint timestampBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_destroy")]
    internal static partial void DestroyBatch(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_clear")]
    internal static partial void ClearBatch(nint batch);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_put_cf")]
    [SuppressGCTransition]
    internal static partial void BatchPut(nint batch, nint family, byte* key, nuint keyBytes, byte* value, nuint valueBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_cf")]
    [SuppressGCTransition]
    internal static partial void BatchDelete(nint batch, nint family, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_writebatch_delete_range_cf")]
    internal static partial void BatchDeleteRange(nint batch, nint family, byte* first, nuint firstBytes, byte* end, nuint endBytes);

    // Per-thread counters
    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_create")]
    internal static partial nint CreatePerformanceContext();

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_destroy")]
    internal static partial void DestroyPerformanceContext(nint context);

    [LibraryImport(Library, EntryPoint = "rocksdb_perfcontext_metric")]
    [SuppressGCTransition]
    internal static partial ulong GetPerformanceMetric(nint context, int metric);

    // Reads
    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_create")]
    internal static partial nint CreateReadOptions();

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_destroy")]
    internal static partial void DestroyReadOptions(nint options);

    /// <summary>RocksDB does not copy the key, so it must stay valid while the options are in use.</summary>
    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_iterate_upper_bound")]
    internal static partial void SetUpperBound(nint options, byte* key, nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_snapshot")]
    internal static partial void SetSnapshot(nint options, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_readoptions_set_fill_cache")]
    internal static partial void SetFillCache(nint options, byte value);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_snapshot")]
    internal static partial nint CreateSnapshot(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_release_snapshot")]
    internal static partial void ReleaseSnapshot(nint database, nint snapshot);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_pinned_cf")]
    internal static partial nint Get(nint database, nint options, nint family, byte* key, nuint keyBytes, ref nint error);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_value")]
    [SuppressGCTransition]
    internal static partial byte* PinnedValue(nint pinned, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_pinnableslice_destroy")]
    internal static partial void Unpin(nint pinned);

    [LibraryImport(Library, EntryPoint = "rocksdb_create_iterator_cf")]
    internal static partial nint CreateIterator(nint database, nint options, nint family);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_destroy")]
    internal static partial void DestroyIterator(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_valid")]
    [SuppressGCTransition]
    internal static partial byte IsValid(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_seek")]
    internal static partial void SeekAtOrAfter(nint iterator, byte* key, nuint keyBytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_next")]
    internal static partial void Next(nint iterator);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_key")]
    [SuppressGCTransition]
    internal static partial byte* GetKey(nint iterator, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_value")]
    [SuppressGCTransition]
    internal static partial byte* GetValue(nint iterator, out nuint bytes);

    [LibraryImport(Library, EntryPoint = "rocksdb_iter_get_error")]
    internal static partial void GetError(nint iterator, ref nint error);

    // Files
    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles")]
    internal static partial nint ListFiles(nint database);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_count")]
    internal static partial int CountFiles(nint files);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_name")]
    internal static partial nint GetFileName(nint files, int index);

    [LibraryImport(Library, EntryPoint = "rocksdb_livefiles_destroy")]
    internal static partial void DestroyFileList(nint files);

    // The files of a range of keys, by level
    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_options_create")]
    internal static partial nint CreateFileRange();

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_options_set_start_key")]
    internal static partial void SetFileRangeStart(nint range, byte* key, nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_options_set_end_key")]
    internal static partial void SetFileRangeEnd(nint range, byte* key, nuint length);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_options_destroy")]
    internal static partial void DestroyFileRange(nint range);

    [LibraryImport(Library, EntryPoint = "rocksdb_get_column_family_metadata_cf_with_options")]
    internal static partial nint ListLevels(nint database, nint family, nint range);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_destroy")]
    internal static partial void DestroyLevels(nint levels);

    [LibraryImport(Library, EntryPoint = "rocksdb_column_family_metadata_get_level_metadata")]
    internal static partial nint GetLevel(nint levels, nuint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_level_metadata_destroy")]
    internal static partial void DestroyLevel(nint level);

    [LibraryImport(Library, EntryPoint = "rocksdb_level_metadata_get_sst_file_metadata")]
    internal static partial nint GetLevelFile(nint level, nuint index);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_metadata_destroy")]
    internal static partial void DestroyLevelFile(nint file);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_metadata_get_relative_filename")]
    internal static partial nint CopyFileName(nint file);

    [LibraryImport(Library, EntryPoint = "rocksdb_sst_file_metadata_get_smallestkey")]
    internal static partial nint CopyFirstKey(nint file, out nuint length);
}
