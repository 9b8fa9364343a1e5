// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Migration;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// One generation of the store's RocksDB database. Installing a snapshot creates the next generation. Generations are reference-counted, so
/// a replaced generation is closed and deleted only after its last reader has finished.
/// </summary>
internal sealed class Generation
{
    private readonly StoreDamage _damage;
    private int _references = 1;
    private readonly Lock _shaping = new();
    private bool _isObsolete;
    private (long? FileBytes, nint? ValueFamily)? _shape;
    private volatile MeasuredValues? _values;

    private Generation(RocksDatabase database, FileBudget files, string path, StoreDamage damage)
    {
        _damage = damage;
        Database = database;
        Files = files;
        Path = path;
        Purge = new(database);
    }

    public RocksDatabase Database { get; }

    public FileBudget Files { get; }

    public string Path { get; }

    public DeletionPurge Purge { get; }

    /// <summary>The file size of the latest <see cref="Shape"/>.</summary>
    public long? FileBytes { get; private set; }

    /// <exception cref="StoreException">RocksDB cannot open the files.</exception>
    public static Generation Open(string path, RocksSettings settings, SpaceWait? spaceWait, StoreDamage damage, bool create)
    {
        FileBudget? files = new(settings.Keys);
        try
        {
            files.LimitMerges(spaceWait is null ? long.MaxValue : 0);
            settings.SetCreate(create);
            var database = RocksDatabase.Open(path, settings.Keys, settings.Values, merged: settings.Trash.Add);
            database.SpaceWait = spaceWait;
            if (spaceWait is not null) // only then are merges limited
            {
                WholeRanges.Divide(database);
            }

            var generation = new Generation(database, files, path, damage);
            files = null; // the generation owns it now
            return generation;
        }
        catch (RocksException error) when (error.IsNewerFormat)
        {
            throw new Protocol.NewerDataException($"The store in '{path}' has a file of a newer RocksDB: {error.Message}.");
        }
        catch (RocksException error) when (error.IsInUse)
        {
            throw new StoreException($"The store in '{path}' is in use by another process: {error.Message}", error);
        }
        catch (RocksException error)
        {
            // RocksDB does not call a missing CURRENT or MANIFEST corruption.
            throw new StoreException($"Cannot open the store in '{path}': {error.Message}", error)
            {
                IsIncomplete = !create && (error.Message.Contains("does not exist", StringComparison.Ordinal)
                    || error.Message.Contains("No such file", StringComparison.Ordinal)),
            };
        }
        finally
        {
            files?.Dispose();
        }
    }

    /// <summary>
    /// Adds a reference. Returns false if the database has already been closed, for example after a newer generation replaced it.
    /// </summary>
    public bool TryAcquire()
    {
        for (var references = Volatile.Read(ref _references); references > 0;)
        {
            var found = Interlocked.CompareExchange(ref _references, references + 1, references);
            if (found == references)
            {
                return true;
            }

            references = found;
        }

        return false;
    }

    /// <summary>Releases a reference, and closes the database when no references remain.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _references) > 0)
        {
            return;
        }

        Database.Dispose();
        Files.Dispose();
        if (_isObsolete)
        {
            ObsoleteFolder.Delete(Path);
        }
    }

    /// <inheritdoc cref="RocksSettings.Shape"/>
    public void Shape(RocksSettings settings, long? fileBytes)
    {
        lock (_shaping)
        {
            var shape = (fileBytes, Database.ValueFamily);
            if (shape != _shape)
            {
                settings.Shape(Database, fileBytes);
                (_shape, FileBytes) = (shape, fileBytes);
            }
        }
    }

    /// <summary>Marks the files for deletion when the database is closed. Call this before the store releases its own reference.</summary>
    public void MarkObsolete() => _isObsolete = true;

    /// <summary>
    /// Measures the database size. Obsolete files that are pinned by open views are excluded: they are deleted when the last view closes,
    /// and counting them could raise the NOSPACE alarm after defragmentation.
    /// </summary>
    public StoreBytes Measure()
    {
        const string Live = "rocksdb.estimate-live-data-size";
        var buffers = Database.Sum("rocksdb.cur-size-all-mem-tables");
        var (keys, values) = (Database.GetProperty("rocksdb.live-sst-files-size"), MeasureValues());
        var liveShare = Math.Min(1, Database.GetProperty(Live, Database.ValueFamily) / Math.Max(1.0, values.DiskBytes));
        return new(
            Total: keys + values.UncompressedBytes + buffers,
            InUse: Math.Min(keys, Database.GetProperty(Live)) + (long)(liveShare * values.UncompressedBytes) + buffers,
            Disk: keys + values.DiskBytes + buffers);
    }

    /// <summary>Reads a key from a snapshot or from the latest state. Returns null if the key does not exist.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public byte[]? Get(RocksSnapshot? snapshot, ReadOnlySpan<byte> key)
    {
        using var found = Pin(snapshot, key, fillsCache: true);
        if (!found.Exists)
        {
            return null;
        }

        var value = found.Span;
        var copy = GC.AllocateUninitializedArray<byte>(value.Length);
        value.CopyTo(copy);
        return copy;
    }

    /// <summary>Like <see cref="Get"/>, but without a copy. Dispose of the result.</summary>
    public PinnedValue Pin(RocksSnapshot? snapshot, ReadOnlySpan<byte> key, bool fillsCache)
    {
        StorageMetrics.KeysVisited.Add(1);
        try
        {
            return FindFamily(key) is { } family ? Database.Get(snapshot, family, key, fillsCache) : default;
        }
        catch (RocksException error)
        {
            throw ReadError(error);
        }
    }

    /// <summary>Returns the table files, the manifest that lists them, and the file that names the manifest.</summary>
    public IEnumerable<NeededFile> ListNeededFiles()
    {
        const string Pointer = "CURRENT";
        string[] manifest;
        try
        {
            manifest = File.ReadAllLines(System.IO.Path.Combine(Path, Pointer));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            manifest = [];
        }

        string[] names = [Pointer, .. manifest, .. Database.ListTableFiles()];
        return names.Select(name => new NeededFile(System.IO.Path.Combine(Path, name)));
    }

    /// <summary>Returns the column family of a key, or null if the family does not exist yet.</summary>
    public nint? FindFamily(ReadOnlySpan<byte> key) =>
        key is [IOrderedStore.ValueKeyspace, ..] ? Database.ValueFamily : Database.DefaultFamily;

    /// <summary>Creates the exception for a failed read.</summary>
    public StoreException ReadError(RocksException error) => _damage.Report($"Cannot read the store in '{Path}'", error);

    /// <summary>Creates the exception for a failed write or flush. If the cause is a removed folder, the store counts as damaged.</summary>
    public StoreException WriteError(string failure, RocksException error)
    {
        if (NeededFile.FindLoss(ListNeededFiles) is { } loss)
        {
            _damage.Record(loss);
        }

        return _damage.Report(failure, error);
    }

    /// <summary>Measures again only after the set of files has changed.</summary>
    private ValueFiles MeasureValues()
    {
        if (Database.ValueFamily is not { } family)
        {
            return default;
        }

        var version = Database.GetProperty("rocksdb.current-super-version-number", family);
        return (_values is { } known && known.Version == version
            ? known
            : _values = new(version, ValueFiles.Measure(Database, family))).Files;
    }

    private sealed record MeasuredValues(long Version, ValueFiles Files);
}
