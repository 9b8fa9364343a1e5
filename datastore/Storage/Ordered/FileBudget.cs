// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>Limits how fast RocksDB takes and returns disk space. Thread-safe.</summary>
internal sealed class FileBudget : IDisposable
{
    private const ulong Unreachable = 1UL << 60;

    private const long DeletedBytesPerSecond = 64 << 20;

    /// <summary>A larger backlog speeds up the deletions, so that they keep up with any rate of merges.</summary>
    private const long BacklogSeconds = 30;

    private static readonly nint Environment = NativeRocks.GetDefaultEnvironment();

    private readonly Lock _gate = new();
    private nint _manager = NativeRocks.CreateFileManager(Environment);

    public FileBudget(nint options)
    {
        NativeRocks.SetAllowedSpace(_manager, Unreachable);
        NativeRocks.SetTrashShareMax(_manager, double.MaxValue); // otherwise, most files of a large sweep would be deleted at once
        NativeRocks.SetFileManager(options, _manager);
    }

    /// <summary>
    /// Keeps RocksDB from starting a merge whose input is larger than the free space. A merge deletes its input only at its end. If it
    /// filled the volume, the next write to the log would fail.
    /// </summary>
    /// <remarks>
    /// RocksDB's own limit also fails flushes, which stops all writes. That limit is therefore out of reach, and the budget is set through
    /// the distance that merges must keep from it.
    /// </remarks>
    /// <param name="bytes">The size that the files may gain from now on.</param>
    public void LimitMerges(long bytes)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_manager == 0, this);
            var distance = Unreachable - NativeRocks.GetManagedBytes(_manager) - (ulong)Math.Clamp(bytes, 0, 1L << 58);
            NativeRocks.SetCompactionBuffer(_manager, distance);
        }
    }

    /// <summary>
    /// Sets whether obsolete files are deleted one after another, with pauses. A disk that discards their blocks delays the syncs of the
    /// log in the meantime. RocksDB renames such files to <c>*.trash</c>, and continues after a restart.
    /// </summary>
    public void SpreadDeletions(bool spreads)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_manager == 0, this);
            var rate = Math.Max(DeletedBytesPerSecond, (long)NativeRocks.GetTrashBytes(_manager) / BacklogSeconds);
            NativeRocks.SetDeletionRate(_manager, spreads ? rate : 0);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            NativeRocks.DestroyFileManager(_manager);
            _manager = 0;
        }
    }
}
