// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;
using Raft.Storage.Disk;

namespace Raft.Storage.Rocks;

/// <summary>An open RocksDB database. The owner must dispose all snapshots and iterators before disposing the database.</summary>
/// <remarks>
/// It can have a second column family for large values. That family is created on first use, because software that does
/// not know it cannot open the database.
/// </remarks>
internal sealed unsafe class RocksDatabase : IDisposable
{
    /// <summary>Writes stall while a family has this many write buffers that wait for a flush.</summary>
    public const int WriteBuffersMax = 3;

    private static readonly string[] FamilyNames = ["default", "values"];

    // These options never change, so all threads can share them.
    private static readonly nint WriteOptions = CreateWriteOptions();
    private static readonly nint FlushOptions = CreateFlushOptions(waits: true);
    private static readonly nint BackgroundFlushOptions = CreateFlushOptions(waits: false);
    private static readonly nint CompactOptions = CreateCompactOptions();
    private static readonly nint ReadOptions = NativeRocks.CreateReadOptions();
    private static readonly nint LiveFileOptions = NativeRocks.CreateLiveFileOptions();

    private static int _openCount;

    private readonly nint _handle;
    private readonly FlushRetry _flushRetry;

    /// <summary>Keeps a flush from missing a family that is created meanwhile, which would make half of a batch durable.</summary>
    private readonly ReaderWriterLockSlim _familyLock = new();

    private volatile nint[] _families;
    private volatile bool _isCreatingFamily;
    private volatile RocksException? _compactionError;
    private int _compactions;

    private RocksDatabase(nint handle, nint[] families)
    {
        (_handle, _families) = (handle, families);
        _flushRetry = new(Sum, () => FlushFamilies(BackgroundFlushOptions), LimitBuffers);
        Interlocked.Increment(ref _openCount);
    }

    /// <summary>Whether this process has an open database, and thus threads that RocksDB's statics must outlive.</summary>
    public static bool IsAnyOpen => Volatile.Read(ref _openCount) > 0;

    /// <summary>If set, flushes and merges that exceed a file system quota are repeated. Otherwise, they stop the database.</summary>
    public SpaceWait? SpaceWait { get; set; }

    /// <summary>Whether writes are rejected until a flush fits into the file system quota.</summary>
    public bool IsOverQuota => _flushRetry.IsActive;

    /// <summary>The file system's error during the latest <see cref="TryCompact"/>, or null. It has not stopped the database.</summary>
    public RocksException? CompactionError => _compactionError;

    public nint DefaultFamily => _families[0];

    /// <summary>The family of large values, or null if it has not been created.</summary>
    public nint? ValueFamily => _families is [_, var values] ? values : null;

    /// <summary>Whether RocksDB throttles or stops writes, or would stop them as soon as its last write buffer is full.</summary>
    public bool MayStall =>
        _families.Any(family => GetProperty("rocksdb.num-immutable-mem-table", family) >= 2)
        || GetProperty("rocksdb.actual-delayed-write-rate") > 0 || GetProperty("rocksdb.is-write-stopped") > 0;

    /// <summary>The families whose files contain range deletions. It reads the properties of all files.</summary>
    public IEnumerable<nint> FamiliesWithRangeDeletions => _families.Where(family =>
        GetText("rocksdb.aggregated-table-properties", family)?.Contains("# range deletions=0;", StringComparison.Ordinal) == false);

    /// <summary>The sequence number of the latest write.</summary>
    public long LatestSequence => (long)NativeRocks.GetLatestSequence(_handle);

    /// <param name="merged">See <see cref="BackgroundEvents.Merged"/>.</param>
    /// <exception cref="RocksException">The files are damaged, locked or missing.</exception>
    public static RocksDatabase Open(string path, nint options, nint valueOptions, bool isReadOnly = false, Action<string>? merged = null)
    {
        var error = nint.Zero;
        var families = new nint[File.Exists(Path.Combine(path, "CURRENT")) ? CountFamilies(path, options) : 1];
        var familyOptions = stackalloc nint[] { options, valueOptions };
        var (events, own) = (new BackgroundEvents { Merged = merged }, NativeRocks.CopyOptions(options));
        events.Attach(own);
        fixed (nint* handles = families)
        {
            var handle = isReadOnly
                ? NativeRocks.OpenReadOnly(own, path, families.Length, FamilyNames, familyOptions, handles, 0, ref error)
                : NativeRocks.Open(own, path, families.Length, FamilyNames, familyOptions, handles, ref error);
            NativeRocks.DestroyOptions(own);
            RocksException.ThrowIf(error);
            var database = new RocksDatabase(handle, families);
            events.Dismisses = database.Survives;
            return database;
        }
    }

    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public nint CreateValueFamily(nint options)
    {
        var error = nint.Zero;
        _isCreatingFamily = true;
        NativeRocks.DisableManualCompaction(_handle); // a compaction could hold the lock for minutes
        _familyLock.EnterWriteLock();
        var family = NativeRocks.CreateFamily(_handle, options, FamilyNames[1], ref error);
        _families = error == 0 ? [DefaultFamily, family] : _families;
        NativeRocks.EnableManualCompaction(_handle);
        _isCreatingFamily = false;
        _familyLock.ExitWriteLock();
        RocksException.ThrowIf(error);
        return family;
    }

    /// <summary>
    /// Writes a batch to the memtable. RocksDB's own write-ahead log is disabled, because the writes can be replayed from the Raft log.
    /// RocksDB flushes the memtables of all families atomically and in order, so after a crash, the database contains a prefix of the
    /// batches.
    /// </summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void Write(WriteBatch batch)
    {
        var error = nint.Zero;
        _flushRetry.ThrowIfActive();
        NativeRocks.Write(_handle, WriteOptions, batch.Handle, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Makes all previous writes durable.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void Flush() => Flush(FlushOptions);

    /// <summary>Starts flushing all previous writes, and returns immediately. Does nothing while RocksDB stalls all writes.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void StartFlush() => Flush(BackgroundFlushOptions);

    /// <summary>Flushes before the database is closed. Neither this flush nor closing waits for merges, which may lack space.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void FlushLast()
    {
        Array.ForEach(_families, family => SetOptions(family, "disable_auto_compactions=true"));
        Flush();
    }

    /// <summary>Ends all present and future calls of <see cref="TryCompact"/>, whose result then means nothing.</summary>
    public void CancelCompactions() => NativeRocks.DisableManualCompaction(_handle);

    /// <summary>Rewrites the files of a range, dropping overwritten and deleted data. Empty keys select all files.</summary>
    /// <returns>False if a file could not be read or written.</returns>
    public bool TryCompact(nint family, ReadOnlySpan<byte> first = default, ReadOnlySpan<byte> last = default)
    {
        // The C API discards the status of a compaction. This counter reveals a failure, but also counts other merges that were postponed.
        const string Errors = "rocksdb.background-errors";
        var (errors, names) = (GetProperty(Errors), ListFiles(family, first, last).Select(static file => file.Name));
        _compactionError = null;
        Interlocked.Increment(ref _compactions);
        fixed (byte* from = first, until = last)
        {
            // A compaction starts with a flush, so it needs the lock too. It runs again if the creation of the family interrupts it.
            for (var isInterrupted = true; isInterrupted;)
            {
                _familyLock.EnterReadLock();
                NativeRocks.CompactRange(_handle, family, CompactOptions, from, (nuint)first.Length, until, (nuint)last.Length);
                isInterrupted = _isCreatingFamily;
                _familyLock.ExitReadLock();
            }
        }

        Interlocked.Decrement(ref _compactions);
        return GetProperty(Errors) == errors
            || !ListFiles(family, first, last).IntersectBy(names, static file => file.Name).Any();
    }

    /// <summary>Has the files of a keyspace merged into the next level. In a young store, this waits for the merge.</summary>
    public void SuggestMerge(nint family, byte keyspace)
    {
        // RocksDB ignores a suggestion for the deepest level with files. Until its first merge fills the last level, that is level 0.
        if (GetText("rocksdb.num-files-at-level6", family) == "0")
        {
            _ = TryCompact(family); // after a failure, the files stay as they were
            return;
        }

        var (error, end) = (nint.Zero, (byte)(keyspace + 1));
        NativeRocks.SuggestCompaction(_handle, family, &keyspace, 1, &end, 1, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Changes options of a family.</summary>
    /// <param name="settings">The options as <c>name=value</c>, separated by semicolons.</param>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void SetOptions(nint family, string settings)
    {
        var error = nint.Zero;
        var pairs = settings.Split(';').Select(static setting => setting.Split('=')).ToList();
        NativeRocks.SetOptions(
            _handle, family, pairs.Count, [.. pairs.Select(static pair => pair[0])], [.. pairs.Select(static pair => pair[1])], ref error);

        // If only RocksDB's record of the options could not be written, they are in effect. Nothing reads that record.
        if (RocksException.From(error) is { } failure && !failure.Message.Contains("persist", StringComparison.Ordinal))
        {
            throw failure;
        }
    }

    /// <summary>Reads all blocks of all files, bypassing the cache.</summary>
    /// <exception cref="RocksException">A file is damaged or cannot be read.</exception>
    public void VerifyChecksums()
    {
        var error = nint.Zero;
        NativeRocks.VerifyChecksums(_handle, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Waits until all snapshots that precede the latest write have been released. Returns false if the timeout expires.</summary>
    public bool WaitForOldSnapshots(TimeSpan timeout, Func<bool> isCanceled)
    {
        // Poll, because RocksDB does not signal the release of a snapshot.
        var latest = LatestSequence;
        return SpinWait.SpinUntil(() => isCanceled() || !HasSnapshotBefore(latest), timeout);
    }

    public bool HasSnapshotBefore(long sequence) =>
        GetProperty("rocksdb.num-snapshots") > 0 && GetProperty("rocksdb.oldest-snapshot-sequence") < sequence;

    /// <summary>Deletes no file until each call has been followed by one of <see cref="ReleaseObsoleteFiles"/>.</summary>
    public void KeepObsoleteFiles()
    {
        var error = nint.Zero;
        NativeRocks.DisableFileDeletions(_handle, ref error);
        RocksException.ThrowIf(error);
    }

    public void ReleaseObsoleteFiles()
    {
        var error = nint.Zero;
        NativeRocks.EnableFileDeletions(_handle, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Returns the files that hold all previous writes. Call <see cref="KeepObsoleteFiles"/> first.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public List<LiveFile> FlushAndListFiles()
    {
        _flushRetry.ThrowIfActive();
        var error = nint.Zero;
        var list = NativeRocks.ListLiveFiles(_handle, LiveFileOptions, ref error);
        RocksException.ThrowIf(error);
        var files = new List<LiveFile>();
        for (nuint i = 0; i < NativeRocks.CountLiveFiles(list); i++)
        {
            var name = Marshal.PtrToStringUTF8(NativeRocks.GetLiveFileName(list, i))!;
            var content = new ReadOnlySpan<byte>(NativeRocks.GetLiveFileContent(list, i, out var bytes), (int)bytes);
            files.Add(new(name, (long)NativeRocks.GetLiveFileBytes(list, i), content.IsEmpty ? null : content.ToArray()));
        }

        NativeRocks.DestroyLiveFiles(list);

        // RocksDB's write-ahead log is empty, and a cleanup job may delete it at any time.
        files.RemoveAll(static file => file.Name.EndsWith(".log", StringComparison.Ordinal));
        return files;
    }

    /// <summary>Returns a numeric property of the database or of a family, or 0 if it does not exist.</summary>
    public long GetProperty(string name, nint? family = null) =>
        NativeRocks.GetProperty(_handle, family ?? DefaultFamily, name, out var value) == 0 ? (long)value : 0;

    /// <summary>Returns a text property of a family, or null if RocksDB cannot determine it.</summary>
    public string? GetText(string name, nint family)
    {
        var pointer = NativeRocks.GetTextProperty(_handle, family, name);
        var text = Marshal.PtrToStringUTF8(pointer);
        NativeRocks.Free(pointer);
        return text;
    }

    /// <summary>Returns the sum of a numeric property over all families.</summary>
    public long Sum(string property) => _families.Sum(family => GetProperty(property, family));

    /// <summary>Reads a key from a snapshot or from the latest state. Dispose of the result.</summary>
    /// <exception cref="RocksException">A file is damaged or cannot be read.</exception>
    public PinnedValue Get(RocksSnapshot? snapshot, nint family, ReadOnlySpan<byte> key, bool fillsCache)
    {
        var options = (fillsCache ? snapshot?.Options : snapshot?.UncachedOptions) ?? ReadOptions;
        nint pinned;
        var error = nint.Zero;
        fixed (byte* pointer = key)
        {
            pinned = NativeRocks.Get(_handle, options, family, pointer, (nuint)key.Length, ref error);
        }

        RocksException.ThrowIf(error);
        return new(pinned);
    }

    /// <summary>
    /// Creates an iterator over the latest state or over a snapshot. The iterator remains valid after the snapshot has been released.
    /// </summary>
    /// <remarks>Large values are scanned only by work on the whole store, which must not evict those of clients from the cache.</remarks>
    public nint OpenIterator(RocksSnapshot? snapshot, nint family) => NativeRocks.CreateIterator(
        _handle, (family == DefaultFamily ? snapshot?.Options : snapshot?.UncachedOptions) ?? ReadOptions, family);

    /// <summary>Creates an iterator with an upper bound. Destroy the iterator before disposing of the options.</summary>
    public nint OpenIterator(BoundedReadOptions options) => NativeRocks.CreateIterator(_handle, options.Handle, DefaultFamily);

    /// <summary>Returns the names of the current table files of all families.</summary>
    public List<string> ListTableFiles()
    {
        var (files, names) = (NativeRocks.ListFiles(_handle), new List<string>());
        for (var i = 0; i < NativeRocks.CountFiles(files); i++)
        {
            names.Add(Marshal.PtrToStringUTF8(NativeRocks.GetFileName(files, i))!.TrimStart('/'));
        }

        NativeRocks.DestroyFileList(files);
        return names;
    }

    /// <summary>Returns the current files of a family that overlap a range. Empty keys select all files.</summary>
    public List<TableFile> ListFiles(nint family, ReadOnlySpan<byte> first = default, ReadOnlySpan<byte> last = default) =>
        TableFile.List(_handle, family, first, last);

    public RocksSnapshot CreateSnapshot() => new(_handle);

    public void Dispose()
    {
        _flushRetry.Stop();
        Array.ForEach(_families, NativeRocks.DestroyFamily);
        NativeRocks.Close(_handle);
        _familyLock.Dispose();
        Interlocked.Decrement(ref _openCount);
    }

    private static int CountFamilies(string path, nint options)
    {
        var error = nint.Zero;
        var names = NativeRocks.ListFamilies(options, path, out var count, ref error);
        NativeRocks.DestroyFamilyList(names, count);
        RocksException.ThrowIf(error);
        return (int)count <= FamilyNames.Length
            ? (int)count
            : throw new Protocol.NewerDataException("The store has column families that this version does not support.");
    }

    private void Flush(nint options)
    {
        _flushRetry.ThrowIfActive();
        _familyLock.EnterReadLock();
        try
        {
            FlushFamilies(options);
        }
        finally
        {
            _familyLock.ExitReadLock();
        }
    }

    /// <summary>Needs the family lock, unless writes are rejected, so that a new family stays empty.</summary>
    private void FlushFamilies(nint options)
    {
        var (error, families) = (nint.Zero, _families);
        fixed (nint* handles = families)
        {
            NativeRocks.Flush(_handle, options, handles, families.Length, ref error);
        }

        if (RocksException.From(error) is { IsStall: false } failure)
        {
            throw failure;
        }
    }

    private void LimitBuffers(bool isLimited) => Array.ForEach(
        _families, family => SetOptions(family, $"max_write_buffer_number={(isLimited ? WriteBuffersMax : short.MaxValue)}"));

    /// <summary>
    /// Whether the database continues after a job has failed. A failed flush or merge has changed nothing, and RocksDB repeats an automatic
    /// merge by itself. That does not hold for an error in the manifest.
    /// </summary>
    private bool Survives(BackgroundJob job, RocksException error)
    {
        switch (job)
        {
            case BackgroundJob.Merge when error.IsRefusal && Volatile.Read(ref _compactions) > 0:
                _compactionError = error;
                return true;
            case BackgroundJob.Merge when error.IsQuotaExceeded && SpaceWait is { HasEnded: false } wait:
                wait.Pause(error);
                return true;
            case BackgroundJob.Flush or BackgroundJob.FlushWithoutLog when error.IsQuotaExceeded && SpaceWait is { } wait:
                return _flushRetry.TryStart(error, wait);
            default:
                return false;
        }
    }

    private static nint CreateCompactOptions()
    {
        // By default, RocksDB does not rewrite a file that is already in the last level, or that it can move there unchanged. Such a file
        // contains deleted data if a snapshot was open when it was written.
        const byte ForceOptimized = 3;
        var options = NativeRocks.CreateCompactOptions();
        NativeRocks.SetLastLevelCompaction(options, ForceOptimized);
        return options;
    }

    private static nint CreateWriteOptions()
    {
        var options = NativeRocks.CreateWriteOptions();
        NativeRocks.DisableLog(options, 1);
        return options;
    }

    private static nint CreateFlushOptions(bool waits)
    {
        var options = NativeRocks.CreateFlushOptions();
        NativeRocks.SetWaitForFlush(options, waits ? (byte)1 : (byte)0);

        // Without allow_write_stall, even a background flush blocks its caller until the flush can start without stalling writes.
        NativeRocks.SetAllowWriteStall(options, waits ? (byte)0 : (byte)1);
        return options;
    }
}
