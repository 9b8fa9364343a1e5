// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>
/// Saves a consistent copy of a database in a new directory, in two steps. <see cref="Begin"/> is quick: it fixes the state, and links the
/// table files. <see cref="Complete"/> copies those that the file system could not link, while the store continues to change.
/// </summary>
/// <remarks>RocksDB's own checkpoints fail on most file systems without hard links, and fill the volume on the others.</remarks>
internal sealed class Checkpoint
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>Syncs of the Raft log queue behind the data of a copy, so only this much of it may be in flight.</summary>
    private const int SyncBytes = 4 << 20;

    private readonly Generation _source;
    private readonly StoreOptions _options;
    private readonly List<LiveFile> _unlinked = [];
    private long _remainingBytes;

    private Checkpoint(Generation source, string path, StoreOptions options) => (_source, Path, _options) = (source, path, options);

    public string Path { get; }

    public IReadOnlyList<LiveFile> Files { get; private set; } = [];

    /// <summary>Whether <see cref="Complete"/> has files to copy, which is slow.</summary>
    public bool NeedsCopies => _unlinked.Count > 0;

    /// <summary>Flushes the database, and starts a checkpoint. The caller must <see cref="Complete"/> it.</summary>
    /// <param name="source">A generation with a reference, which the checkpoint releases.</param>
    /// <exception cref="IOException">The files cannot be read or written. The directory has been removed.</exception>
    public static Checkpoint Begin(Generation source, string path, StoreOptions options)
    {
        var checkpoint = new Checkpoint(source, path, options);
        source.Database.KeepObsoleteFiles();
        try
        {
            checkpoint.Link();
            return checkpoint;
        }
        catch (Exception error)
        {
            checkpoint.Delete();
            checkpoint.ReleaseSource();
            checkpoint.ThrowIfNoSpace(error);
            throw;
        }
    }

    /// <summary>Copies the remaining files, and makes the directory durable.</summary>
    /// <exception cref="IOException">The files cannot be read or written. The directory has been removed.</exception>
    public void Complete(CancellationToken cancellation)
    {
        try
        {
            _unlinked.ForEach(file => Copy(file, cancellation));
            NativeFile.Calls.SyncDirectory(Path);
        }
        catch (Exception error)
        {
            Delete();
            ThrowIfNoSpace(error);
            throw;
        }
        finally
        {
            ReleaseSource();
        }
    }

    /// <summary>Removes the directory, now or later.</summary>
    public void Delete() => ObsoleteFolder.Delete(Path);

    private void Link()
    {
        Files = _source.Database.FlushAndListFiles();
        Directory.CreateDirectory(Path);
        foreach (var file in Files)
        {
            if (!file.IsTable)
            {
                Copy(file, CancellationToken.None);
            }
            else if (!_options.TryLink(GetSource(file), GetTarget(file)))
            {
                _unlinked.Add(file);
            }
        }

        _remainingBytes = _unlinked.Sum(static file => file.Bytes);
        CheckSpace();
    }

    private void Copy(LiveFile file, CancellationToken cancellation)
    {
        using Stream source = file.Content is { } content
            ? new MemoryStream(content)
            : new FileStream(GetSource(file), FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        using var target = new FileStream(GetTarget(file), FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        var buffer = new byte[ChunkBytes];
        var (copied, synced) = (0L, 0L);

        // A truncated file is copied as it is, so that the verification reports the damage.
        while (source.Read(buffer, 0, (int)Math.Min(ChunkBytes, file.Bytes - copied)) is > 0 and var bytes)
        {
            cancellation.ThrowIfCancellationRequested();
            target.Write(buffer, 0, bytes);
            copied += bytes;
            if (copied == file.Bytes || copied - synced >= SyncBytes)
            {
                NativeFile.Calls.SyncData(target.SafeFileHandle, target.Name);
                _remainingBytes -= copied - synced;
                synced = copied;
                CheckSpace();
            }
        }
    }

    /// <summary>Gives up as soon as the rest no longer fits. Writes and other copies take space too.</summary>
    private void CheckSpace()
    {
        if (_remainingBytes > 0 && _options.MeasureVolume(Path) is var volume && _remainingBytes > volume.FreeBytes - volume.ReserveBytes)
        {
            throw new NoSpaceException(
                $"Cannot copy the store in '{_source.Path}': the file system has no hard links, and the copy needs "
                + $"{(_remainingBytes >> 20) + 1} MiB more, but only {Math.Max(0, volume.FreeBytes - volume.ReserveBytes) >> 20} MiB are "
                + "free beyond the reserve. Enlarge the volume, or free some space on it.");
        }
    }

    private void ThrowIfNoSpace(Exception error)
    {
        if (error is IOException failure and not NoSpaceException && SpaceWait.IsLackOfSpace(failure))
        {
            throw new NoSpaceException($"Cannot copy the store in '{_source.Path}': {error.Message}", error);
        }
    }

    private void ReleaseSource()
    {
        _source.Database.ReleaseObsoleteFiles();
        _source.Release();
    }

    private string GetSource(LiveFile file) => System.IO.Path.Combine(_source.Path, file.Name);

    private string GetTarget(LiveFile file) => System.IO.Path.Combine(Path, file.Name);
}
