// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Rocks;

/// <summary>An open RocksDB database. The owner must dispose all snapshots and iterators before disposing the database.</summary>
internal sealed unsafe class RocksDatabase : IDisposable
{
    // These options never change, so all threads can share them.
    private static readonly nint WriteOptions = CreateWriteOptions();
    private static readonly nint FlushOptions = CreateFlushOptions(waits: true);
    private static readonly nint BackgroundFlushOptions = CreateFlushOptions(waits: false);
    private static readonly nint CompactOptions = CreateCompactOptions();
    private static readonly nint ReadOptions = NativeRocks.CreateReadOptions();

    private readonly nint _handle;

    private RocksDatabase(nint handle) => _handle = handle;

    /// <exception cref="RocksException">The files are damaged, locked or missing.</exception>
    public static RocksDatabase Open(string path, nint options)
    {
        var error = nint.Zero;
        var handle = NativeRocks.Open(options, path, ref error);
        RocksException.ThrowIf(error);
        return new(handle);
    }

    /// <summary>
    /// Writes a batch to the memtable. RocksDB's own write-ahead log is disabled, because the writes can be replayed from the Raft log.
    /// RocksDB flushes whole memtables in order and does not split a batch, so after a crash, the database contains a prefix of the
    /// batches.
    /// </summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void Write(WriteBatch batch)
    {
        var error = nint.Zero;
        NativeRocks.Write(_handle, WriteOptions, batch.Handle, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Makes all previous writes durable.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void Flush()
    {
        var error = nint.Zero;
        NativeRocks.Flush(_handle, FlushOptions, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Starts flushing all previous writes, and returns immediately.</summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void StartFlush()
    {
        var error = nint.Zero;
        NativeRocks.Flush(_handle, BackgroundFlushOptions, ref error);
        RocksException.ThrowIf(error);
    }

    /// <summary>Rewrites all files, dropping overwritten and deleted data.</summary>
    /// <returns>False if a file could not be read or written.</returns>
    public bool TryCompactAll()
    {
        // The C API discards the status of a compaction, so only this counter reveals a failure.
        const string Errors = "rocksdb.background-errors";
        var before = GetProperty(Errors);
        NativeRocks.CompactRange(_handle, CompactOptions, null, 0, null, 0);
        return GetProperty(Errors) == before;
    }

    /// <summary>Waits until all snapshots that precede the latest write have been released. Returns false if the timeout expires.</summary>
    public bool WaitForOldSnapshots(TimeSpan timeout)
    {
        // Poll, because RocksDB does not signal the release of a snapshot.
        var latest = (long)NativeRocks.GetLatestSequence(_handle);
        return SpinWait.SpinUntil(() => !HasSnapshotBefore(latest), timeout);
    }

    /// <summary>
    /// Creates a copy of the database in a new directory. The copy consists mostly of hard links, so it must be on the same volume.
    /// </summary>
    /// <exception cref="RocksException">The disk is full or has failed.</exception>
    public void SaveCheckpoint(string path)
    {
        var error = nint.Zero;
        var checkpoint = NativeRocks.CreateCheckpoint(_handle, ref error);
        RocksException.ThrowIf(error);
        NativeRocks.SaveCheckpoint(checkpoint, path, 0, ref error);
        NativeRocks.DestroyCheckpoint(checkpoint);
        RocksException.ThrowIf(error);
    }

    /// <summary>Returns a numeric property of the database, or 0 if it does not exist.</summary>
    public long GetProperty(string name) => NativeRocks.GetProperty(_handle, name, out var value) == 0 ? (long)value : 0;

    /// <summary>Reads a key from a snapshot or from the latest state. Returns null if the key does not exist.</summary>
    /// <exception cref="RocksException">A file is damaged or cannot be read.</exception>
    public byte[]? Get(RocksSnapshot? snapshot, ReadOnlySpan<byte> key)
    {
        nint pinned;
        var error = nint.Zero;
        fixed (byte* pointer = key)
        {
            pinned = NativeRocks.Get(_handle, snapshot?.Options ?? ReadOptions, pointer, (nuint)key.Length, ref error);
        }

        RocksException.ThrowIf(error);
        if (pinned == 0)
        {
            return null;
        }

        var data = NativeRocks.PinnedValue(pinned, out var bytes);
        var value = new ReadOnlySpan<byte>(data, checked((int)bytes)).ToArray();
        NativeRocks.Unpin(pinned);
        return value;
    }

    /// <summary>
    /// Creates an iterator over the latest state or over a snapshot. The iterator remains valid after the snapshot has been released.
    /// </summary>
    public nint OpenIterator(RocksSnapshot? snapshot) => NativeRocks.CreateIterator(_handle, snapshot?.Options ?? ReadOptions);

    /// <summary>Creates an iterator with an upper bound. Destroy the iterator before disposing of the options.</summary>
    public nint OpenIterator(BoundedReadOptions options) => NativeRocks.CreateIterator(_handle, options.Handle);

    public RocksSnapshot CreateSnapshot() => new(_handle);

    public void Dispose() => NativeRocks.Close(_handle);

    private bool HasSnapshotBefore(long sequence) =>
        GetProperty("rocksdb.num-snapshots") > 0 && GetProperty("rocksdb.oldest-snapshot-sequence") < sequence;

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

/// <summary>An immutable view of the database. Dispose it before the database.</summary>
internal sealed class RocksSnapshot : IDisposable
{
    private readonly nint _database;
    private readonly nint _handle;

    public RocksSnapshot(nint database)
    {
        _database = database;
        _handle = NativeRocks.CreateSnapshot(database);
        Options = NativeRocks.CreateReadOptions();
        NativeRocks.SetSnapshot(Options, _handle);
    }

    public nint Handle => _handle;

    /// <summary>Options for reads from this snapshot.</summary>
    public nint Options { get; }

    public void Dispose()
    {
        NativeRocks.DestroyReadOptions(Options);
        NativeRocks.ReleaseSnapshot(_database, _handle);
    }
}
