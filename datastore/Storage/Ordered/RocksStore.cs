// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// A member's RocksDB-backed store. Its directory contains one database and a file that points to it:
/// <code>
/// CURRENT                      name of the current generation
/// DAMAGED                      exists if a checksum error has been found
/// generation-0000000000000001  a RocksDB database
/// </code>
/// A snapshot is installed as the next generation. The CURRENT file is then replaced atomically, so that a crash cannot leave a mixture of
/// two generations.
/// </summary>
public sealed class RocksStore : IStateStore, ISnapshotReceiver
{
    private const string CurrentName = "CURRENT";
    internal const string GenerationPrefix = "generation-";

    // Files count as small if the store has more than a few, with less than this size on average.
    private const int FewFiles = 256;
    private const int SmallFileBytes = 2 << 20;

    /// <summary>Asking RocksDB for its state takes its mutex. This much data cannot fill more than one write buffer.</summary>
    private const long StallCheckBytes = 64 << 10;

    private readonly string _path;
    private readonly string _staging;
    private readonly StoreOptions _options;
    private readonly RocksSettings _settings;
    private WriteBatch _batch = new();
    private readonly StoreSize _size = new();
    private readonly Lock _opening = new();
    private Generation _current;
    private Task _purge = Task.CompletedTask;
    private ulong _number;
    private int _snapshots;
    private bool _disposed;
    private long _uncheckedBytes;
    private volatile bool _mayStall;
    private volatile bool _mayRunOut;
    private volatile bool _isStopping;

    private RocksStore(
        string path, string staging, StoreOptions options, RocksSettings settings, Generation current, ulong number, StoreDamage damage)
    {
        (_path, _staging, _options, _settings, _current, _number, Damage) = (path, staging, options, settings, current, number, damage);
    }

    /// <inheritdoc cref="RocksDatabase.IsAnyOpen"/>
    public static bool IsAnyOpen => RocksDatabase.IsAnyOpen;

    public StoreDamage Damage { get; }

    public (long Total, long InUse) SizeBytes => Size switch { var size => (size.Total, size.InUse) };

    /// <summary>The size of the store after compression. Writes that have not been flushed count in full.</summary>
    public long DiskBytes => Size.Disk;

    public bool MayStall
    {
        get
        {
            if (_mayStall || _uncheckedBytes >= StallCheckBytes)
            {
                (_mayStall, _uncheckedBytes) = (_current.Database.MayStall, 0);
            }

            return _mayStall || _mayRunOut || _current.Database.IsOverQuota;
        }
    }

    /// <summary>While writes may stall, the size of all files, including those that are being written. Otherwise, null.</summary>
    public long? StalledFileBytes => _mayStall || _mayRunOut ? TableFiles.Sum(static file => file.Length) : null;

    public Volume Volume => Volume.Of(_path);

    /// <summary>The size of the writes that have not been flushed, and the size of the files that wait for a merge.</summary>
    public (long Unflushed, long Unmerged) PendingBytes
    {
        get
        {
            var generation = Acquire();
            try
            {
                var database = generation.Database;
                return (database.Sum("rocksdb.cur-size-all-mem-tables"), database.Sum("rocksdb.estimate-pending-compaction-bytes"));
            }
            finally
            {
                generation.Release();
            }
        }
    }

    /// <summary>
    /// Whether the files of large values are many and small. Each flush adds one, and as they do not overlap, RocksDB merges them only
    /// after values have been deleted.
    /// </summary>
    public bool HasManySmallFiles => TableFiles.Count() > FewFiles + (SizeBytes.Total / SmallFileBytes);

    /// <summary>Whether space is getting short, and some files are too large to be merged within the reserve.</summary>
    public bool HasOversizedFiles =>
        Volatile.Read(ref _current).FileBytes is { } bytes && TableFiles.Any(file => file.Length > 4 * bytes);

    /// <summary>Whether the files, without the write buffers, contain range deletions.</summary>
    internal bool HasRangeDeletions => _current.Database.FamiliesWithRangeDeletions.Any();

    /// <summary>The last merge that <see cref="Fit"/> has started. Like a view, it keeps the database open until it completes.</summary>
    internal Task LastPurge => _purge;

    private StoreBytes Size
    {
        get
        {
            var generation = Acquire();
            try
            {
                return _size.Get(generation.Measure);
            }
            finally
            {
                generation.Release();
            }
        }
    }

    private IEnumerable<FileInfo> TableFiles =>
        new DirectoryInfo(Volatile.Read(ref _current).Path).EnumerateFiles("*.sst").Where(static file => file.Exists);

    /// <summary>
    /// Opens the store, or creates it if the directory is empty. Deletes files left by interrupted snapshot installations.
    /// </summary>
    /// <param name="path">An existing directory for the databases.</param>
    /// <param name="staging">An existing directory on the same volume, for snapshots that are being sent or received.</param>
    /// <exception cref="StoreException">The store is damaged or cannot be opened.</exception>
    public static RocksStore Open(string path, string staging, StoreOptions options)
    {
        var disk = new RealDisk(path);
        var names = disk.List();
        var isNew = !names.Contains(CurrentName);
        if (isNew && names.FirstOrDefault(other => HasData(path, other)) is { } existing)
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt,
                $"'{disk.Describe(CurrentName)}' is missing, although '{existing}' contains data. Nothing was changed.");
        }

        var name = isNew ? GetGenerationName(1) : System.Text.Encoding.ASCII.GetString(AtomicFile.Read(disk, CurrentName)).Trim();
        if (ParseGenerationNumber(name) is not { } number || (!isNew && !Directory.Exists(Path.Combine(path, name))))
        {
            throw new DataDirectoryException(
                DataDirectoryProblem.Corrupt, $"'{disk.Describe(CurrentName)}' refers to '{name}', which does not exist.");
        }

        var stale = names.Where(other => ParseGenerationNumber(other) is not null && (isNew || other != name));
        foreach (var other in stale.Concat(names.Where(ObsoleteFolder.IsLeftOver)))
        {
            // A new store must not open the remains of an earlier attempt.
            if (other == name)
            {
                Directory.Delete(Path.Combine(path, other), recursive: true);
            }
            else
            {
                ObsoleteFolder.Delete(Path.Combine(path, other));
            }
        }

        var settings = new RocksSettings(options);
        var damage = new StoreDamage(path);
        var current = Generation.Open(Path.Combine(path, name), settings, options.SpaceWait, damage, create: isNew);
        damage.Recheck(current.Database);
        if (isNew)
        {
            SetCurrent(disk, name);
        }

        var store = new RocksStore(path, staging, options, settings, current, number, damage);
        store.ShapeUnlessFitted();
        return store;
    }

    /// <summary>Returns the files that the next start needs. Thread-safe.</summary>
    public IEnumerable<NeededFile> ListNeededFiles()
    {
        var generation = Acquire();
        try
        {
            return [new(Path.Combine(_path, CurrentName)), .. generation.ListNeededFiles()];
        }
        finally
        {
            generation.Release();
        }
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        var generation = Acquire();
        try
        {
            return generation.Get(null, key);
        }
        finally
        {
            generation.Release();
        }
    }

    public IOrderedCursor OpenCursor() => new RocksCursor(Acquire(), snapshot: null, end: null);

    public IOrderedCursor OpenCursor(byte[] end) => new RocksCursor(Acquire(), snapshot: null, end);

    public IOrderedCursor OpenValueCursor()
    {
        var generation = Acquire();
        return new RocksCursor(generation, snapshot: null, end: null, generation.Database.ValueFamily);
    }

    public IOrderedReader OpenView() => new RocksView(Acquire(), _settings);

    public void Write(OrderedBatch batch)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        var bytes = 0L;
        foreach (ref readonly var write in batch.Span)
        {
            bytes += write.Key.Length + write.Value.Length;
        }

        _uncheckedBytes += bytes;

        // A write buffer accepts a batch of any size. Only one oversized buffer may be in memory at a time.
        var isOversized = bytes > _options.WriteBufferBytes;
        _batch.Clear();
        if (isOversized)
        {
            _batch.Dispose();
            _batch = new(batch.Span.Length, bytes);
        }

        try
        {
            foreach (var (kind, key, value) in batch.Span)
            {
                Add(kind, key.Span, value.Span);
            }

            if (isOversized)
            {
                _options.SpaceWait.Run(_current.Database, static database => database.Flush());
            }

            // RocksDB rejects writes, without applying them, from the failure of a flush until that flush has been repeated.
            _options.SpaceWait.Run(this, static store => store._current.Database.Write(store._batch));
            if (isOversized)
            {
                _batch.Dispose(); // Clear would keep the memory
                _batch = new();
                _options.SpaceWait.Run(_current.Database, static database => database.StartFlush());
            }
        }
        catch (RocksException error)
        {
            throw _current.WriteError($"Cannot write to the store in '{_path}'", error);
        }
    }

    public Task FlushAsync() => RunInBackground(generation => _options.SpaceWait.Run(generation, Flush));

    /// <remarks>
    /// Deletions can overlap all files of large values. Unless they free much of the store, RocksDB decides when that merge is worthwhile.
    /// </remarks>
    public Task ReclaimAsync(long sweptBytes) => RunInBackground(generation =>
    {
        var database = generation.Database;
        WaitForOldViews(generation); // a merge would keep their data
        _options.SpaceWait.Run(generation, Flush);
        database.SuggestMerge(database.DefaultFamily, IOrderedStore.HistoryKeyspace);
        if (database.ValueFamily is { } values && sweptBytes >= generation.Measure().Total / 4)
        {
            database.SuggestMerge(values, IOrderedStore.ValueKeyspace);
        }
    });

    /// <summary>Rewrites the store to reclaim the disk space of deleted data. Reads and writes continue in the meantime.</summary>
    /// <returns>False if a view outlasted <see cref="StoreOptions.OldViewTimeout"/> and may have retained deleted data.</returns>
    /// <exception cref="StoreException">The disk is full or has failed.</exception>
    /// <exception cref="OperationCanceledException"><see cref="CancelRewrites"/> has been called.</exception>
    public Task<bool> DefragmentAsync() =>
        RewriteAsync(static database => database.TryCompact(database.DefaultFamily) & TryCompactValues(database)); // either can free space

    /// <summary>Like <see cref="DefragmentAsync()"/>, but only for a range of keys other than those of large values.</summary>
    public Task<bool> DefragmentAsync(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> last) =>
        RewriteAsync(database => database.TryCompact(database.DefaultFamily, first.Span, last.Span));

    /// <summary>Like <see cref="DefragmentAsync()"/>, but only for large values.</summary>
    public Task<bool> DefragmentValuesAsync() => RewriteAsync(TryCompactValues);

    /// <summary>
    /// Adapts the store to the free space, and starts a merge that scans need. Call this several times a second, from one thread at a time.
    /// </summary>
    public void Fit(StoreFit fit)
    {
        var generation = Acquire();
        try
        {
            _mayRunOut = fit.MayRunOut;
            generation.Shape(_settings, fit.FileBytes);
            generation.Files.LimitMerges(fit.MergeBytes);
            _settings.Trash.Spread(fit.SpreadsDeletions);
            if (_purge.IsCompleted && generation.Purge.IsMergeDue)
            {
                _purge = RunInBackground(static current => current.Purge.Merge());
            }
        }
        finally
        {
            generation.Release();
        }
    }

    /// <summary>Applies the current options to a store whose owner does not call <see cref="Fit"/>.</summary>
    private void ShapeUnlessFitted()
    {
        if (_options.SpaceWait is null && _current.Database.ValueFamily is not null)
        {
            _current.Shape(_settings, _current.FileBytes);
        }
    }

    private static bool TryCompactValues(RocksDatabase database) => database.ValueFamily is not { } values || database.TryCompact(values);

    private async Task<bool> RewriteAsync(Func<RocksDatabase, bool> tryCompact)
    {
        var isComplete = false;
        await RunInBackground(generation =>
        {
            isComplete = WaitForOldViews(generation);
            ThrowIfStopping();
            Flush(generation);
            var isCompacted = tryCompact(generation.Database);
            _size.Invalidate();
            ThrowIfStopping();
            if (!isCompacted)
            {
                throw ExplainFailedRewrite(generation);
            }
        }).ConfigureAwait(false);
        return isComplete;

        void ThrowIfStopping() => new CancellationToken(_isStopping).ThrowIfCancellationRequested();
    }

    private bool WaitForOldViews(Generation generation) =>
        generation.Database.WaitForOldSnapshots(_options.OldViewTimeout, () => _isStopping);

    /// <summary>If a merge has stopped the database, only the rejection of a write names the cause.</summary>
    private StoreException ExplainFailedRewrite(Generation generation)
    {
        var failure = $"Cannot rewrite the store in '{_path}'";
        if (generation.Database.CompactionError is { } refusal)
        {
            return Damage.Report(failure, refusal);
        }

        try
        {
            using var empty = new WriteBatch();
            generation.Database.Write(empty);
        }
        catch (RocksException error) when (error.IsCorruption)
        {
            return Damage.Report(failure, error);
        }
        catch (RocksException)
        {
            // A full disk, for which the following advice is more useful.
        }

        return new($"{failure}. The volume may be too full. See '{generation.Path}/LOG' for the cause.");
    }

    /// <remarks>
    /// Flushes the memtables on the calling thread. The flush takes a few milliseconds if <see cref="FlushAsync"/> has just completed.
    /// </remarks>
    public IStateSnapshot TakeSnapshot()
    {
        var started = Stopwatch.GetTimestamp();
        var path = Path.Combine(_staging, $"out-{Interlocked.Increment(ref _snapshots)}");
        var snapshot = new CheckpointSnapshot(BeginCheckpoint(path), Damage);
        StorageMetrics.SnapshotSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
        return snapshot;
    }

    /// <summary>Creates an independent store with the same data in an empty directory on the same volume.</summary>
    /// <remarks>
    /// The copy is the next generation. It can therefore be moved to this store's path while a reader still keeps this database open.
    /// </remarks>
    public void CopyTo(string path)
    {
        var name = GetGenerationName(Interlocked.Increment(ref _number));
        BeginCheckpoint(Path.Combine(path, name)).Complete(CancellationToken.None);
        SetCurrent(new RealDisk(path), name);
    }

    public IReceivedSnapshot Begin() => new StagedSnapshot(Path.Combine(_staging, $"in-{Interlocked.Increment(ref _snapshots)}"), OpenNext);

    /// <summary>Atomically and durably replaces the contents with a received snapshot.</summary>
    public void Install(IReceivedSnapshot snapshot) => SwitchTo(snapshot)();

    public Action SwitchTo(IReceivedSnapshot snapshot)
    {
        var (old, next) = (_current, ((StagedSnapshot)snapshot).TakeGeneration());
        Volatile.Write(ref _current, next);
        _size.Invalidate();
        return () =>
        {
            try
            {
                SetCurrent(new RealDisk(_path), Path.GetFileName(next.Path));
                old.MarkObsolete();
            }
            finally
            {
                old.Release();
            }

            ShapeUnlessFitted();
        };
    }

    /// <summary>Ends all present and future rewrites, because the member stops. They leave the data as it was. Thread-safe.</summary>
    public void CancelRewrites()
    {
        lock (_opening)
        {
            _isStopping = true;
            if (!_disposed)
            {
                var generation = Acquire();
                generation.Database.CancelCompactions();
                generation.Release();
            }
        }
    }

    /// <summary>
    /// Makes all writes durable after the last one. Closing the database does so too, but a view or a rewrite can keep it open.
    /// </summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void FlushLast() => _current.Database.FlushLast();

    /// <summary>Closes the store. The database remains open until its last view and cursor are disposed.</summary>
    public void Dispose()
    {
        lock (_opening)
        {
            if (!_disposed)
            {
                _disposed = true;
                _current.Release();
                _batch.Dispose();
                _settings.Dispose();
            }
        }
    }

    /// <summary>Opens a received snapshot as a further generation, so that a damaged one cannot replace the current database.</summary>
    private Generation OpenNext(string staged)
    {
        lock (_opening)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            var path = Path.Combine(_path, GetGenerationName(Interlocked.Increment(ref _number)));
            Directory.Move(staged, path);
            try
            {
                new RealDisk(_path).SyncDirectory();
                return Generation.Open(path, _settings, _options.SpaceWait, Damage, create: false);
            }
            catch
            {
                ObsoleteFolder.Delete(path);
                throw;
            }
        }
    }

    private void Add(OrderedWriteKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var family = _current.FindFamily(key) ?? CreateValueFamily();
        if (kind == OrderedWriteKind.Put)
        {
            _batch.Put(family, key, value);
        }
        else if (kind == OrderedWriteKind.Delete)
        {
            _batch.Delete(family, key);
        }
        else
        {
            DividedRanges.Delete(_batch, _current.Database, family, key, value);
        }
    }

    /// <summary>Waits for space beforehand, because the creation cannot be repeated after it has failed halfway.</summary>
    private nint CreateValueFamily()
    {
        const long MetadataBytes = 256 << 10;
        var failure = new IOException($"Cannot extend the store in '{_path}': No space left on device");
        while (_options.SpaceWait is { } wait && wait.Covers(failure) && Volume.FreeBytes < MetadataBytes)
        {
            wait.Pause(failure);
        }

        var family = _current.Database.CreateValueFamily(_settings.Values);
        ShapeUnlessFitted();
        return family;
    }

    private Checkpoint BeginCheckpoint(string path)
    {
        try
        {
            return Checkpoint.Begin(Acquire(), path, _options);
        }
        catch (RocksException error)
        {
            throw Damage.Report($"Cannot create a snapshot of the store in '{_path}'", error);
        }
    }

    private void Flush(Generation generation)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            generation.Database.Flush();
        }
        catch (RocksException error)
        {
            throw generation.WriteError($"Cannot flush the store in '{_path}'", error);
        }

        StorageMetrics.StoreFlushSeconds.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);
    }

    /// <summary>Executes a long-running operation on a dedicated thread.</summary>
    private Task RunInBackground(Action<Generation> operation)
    {
        var generation = Acquire();
        return Task.Factory.StartNew(
            () =>
            {
                try
                {
                    operation(generation);
                }
                finally
                {
                    generation.Release();
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Returns the current generation with an additional reference, which the caller must release.</summary>
    private Generation Acquire()
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            var generation = Volatile.Read(ref _current);
            if (generation.TryAcquire())
            {
                return generation;
            }
        }
    }

    /// <summary>
    /// Whether a directory entry is a generation that contains SST files. A generation left by a crash during store creation has no such
    /// files.
    /// </summary>
    private static bool HasData(string path, string name) =>
        ParseGenerationNumber(name) is not null && Directory.EnumerateFiles(Path.Combine(path, name), "*.sst").Any();

    private static void SetCurrent(RealDisk disk, string name) =>
        AtomicFile.Write(disk, CurrentName, System.Text.Encoding.ASCII.GetBytes(name + "\n"));

    private static string GetGenerationName(ulong number) => $"{GenerationPrefix}{number:x16}";

    private static ulong? ParseGenerationNumber(string name) =>
        name.StartsWith(GenerationPrefix, StringComparison.Ordinal)
        && ulong.TryParse(name.AsSpan(GenerationPrefix.Length), System.Globalization.NumberStyles.AllowHexSpecifier, null, out var number)
            ? number
            : null;
}
