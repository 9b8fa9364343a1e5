// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>Limits how fast RocksDB takes disk space. Thread-safe.</summary>
/// <remarks>
/// Each database needs its own. After a flush has found no space, RocksDB polls the free space in the directory of the budget's first
/// database. If a snapshot had replaced that directory, the store would never resume.
/// </remarks>
internal sealed class FileBudget : IDisposable
{
    private const ulong Unreachable = 1UL << 60;

    private static readonly nint Environment = NativeRocks.GetDefaultEnvironment();

    private readonly Lock _gate = new();
    private nint _manager = NativeRocks.CreateFileManager(Environment);

    public FileBudget(nint options)
    {
        NativeRocks.SetAllowedSpace(_manager, Unreachable);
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

    public void Dispose()
    {
        lock (_gate)
        {
            NativeRocks.DestroyFileManager(_manager);
            _manager = 0;
        }
    }
}
