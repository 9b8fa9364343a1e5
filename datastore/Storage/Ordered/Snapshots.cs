// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Raft.Node.Ports;
using Raft.Storage.Disk;
using Raft.Storage.Rocks;

namespace Raft.Storage.Ordered;

/// <summary>A snapshot of the store. Without hard links, its files are copied in the background, and its readers wait for that.</summary>
internal sealed class CheckpointSnapshot : IStateSnapshot
{
    private readonly Checkpoint _checkpoint;
    private readonly StoreDamage _damage;
    private readonly CancellationTokenSource _abandoned = new();
    private readonly Task _copying = Task.CompletedTask;
    private int _disposed;

    public CheckpointSnapshot(Checkpoint checkpoint, StoreDamage damage)
    {
        (_checkpoint, _damage) = (checkpoint, damage);
        Files = [.. checkpoint.Files.OrderBy(file => file.Name, StringComparer.Ordinal).Select(file => (file.Name, file.Bytes))];
        var abandoned = _abandoned.Token;
        if (checkpoint.NeedsCopies)
        {
            _copying = Task.Factory.StartNew(
                () => checkpoint.Complete(abandoned), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        else
        {
            checkpoint.Complete(abandoned);
        }
    }

    public IReadOnlyList<(string Path, long LengthBytes)> Files { get; }

    public Stream OpenFile(string path)
    {
        _copying.GetAwaiter().GetResult();
        return Files.Any(file => file.Path == path)
            ? new FileStream(Path.Combine(_checkpoint.Path, path), FileMode.Open, FileAccess.Read, FileShare.Read, 0, useAsync: true)
            : throw new FileNotFoundException($"The snapshot does not contain the file '{path}'.");
    }

    public async Task VerifyAsync()
    {
        await _copying.ConfigureAwait(false);
        try
        {
            await SnapshotFiles.VerifyAsync(_checkpoint.Path).ConfigureAwait(false);
        }
        catch (RocksException error)
        {
            throw _damage.Report("Cannot verify a snapshot of the store", error);
        }
    }

    /// <summary>Does not wait for a running copy, because the event loop may be the caller.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _abandoned.Cancel();
            _abandoned.Dispose();
            _ = _copying.ContinueWith(
                _ => _checkpoint.Delete(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }
}

/// <summary>A snapshot that is being received into a staging directory.</summary>
internal sealed class StagedSnapshot : IReceivedSnapshot
{
    // The characters allowed in RocksDB file names. Path separators are excluded to prevent path traversal.
    private static readonly SearchValues<char> AllowedInNames =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.");

    private const int NameLengthMax = 100;
    private const int FilesMax = 1_000_000;

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Func<string, Generation>? _open;
    private Generation? _generation;
    private string? _path;
    private FileStream? _file;
    private string? _fileName;
    private bool _isComplete;

    /// <param name="open">Moves the complete files into the store, and opens them. Without it, they are only verified.</param>
    public StagedSnapshot(string path, Func<string, Generation>? open = null)
    {
        (_path, _open) = (path, open);
        Directory.CreateDirectory(path);
    }

    public async ValueTask WriteAsync(string path, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        if (_path is null || _isComplete)
        {
            throw new InvalidOperationException("The snapshot is already complete or has been disposed.");
        }

        if (path != _fileName)
        {
            await CloseFileAsync().ConfigureAwait(false);
            _file = Create(path);
            _fileName = path;
        }

        await _file!.WriteAsync(data, cancellation).ConfigureAwait(false);
    }

    public async ValueTask CompleteAsync(CancellationToken cancellation)
    {
        await CloseFileAsync().ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        NativeFile.Calls.SyncDirectory(_path!);
        try
        {
            await SnapshotFiles.VerifyAsync(_path!).ConfigureAwait(false);
        }
        catch (RocksException error) when (error.IsNewerFormat)
        {
            throw new Protocol.NewerDataException($"The snapshot has a file of a newer RocksDB: {error.Message}.");
        }
        catch (RocksException error)
        {
            throw new InvalidDataException($"The snapshot does not contain an intact store: {error.Message}", error);
        }

        if (_open is not null)
        {
            _generation = await Task.Factory.StartNew(
                () => _open(_path!), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }

        _isComplete = true;
    }

    /// <summary>Hands the complete snapshot to the store, which then owns the files.</summary>
    public Generation TakeGeneration() => Interlocked.Exchange(ref _generation, null)
        ?? throw new InvalidOperationException("A snapshot can be installed once, after it is complete.");

    public void Dispose()
    {
        _generation?.MarkObsolete();
        _generation?.Release();
        _generation = null;
        _file?.Dispose();
        _file = null;
        if (_path is not null)
        {
            ObsoleteFolder.Delete(_path);
        }

        _path = null;
    }

    private FileStream Create(string name)
    {
        if (name.Length is 0 or > NameLengthMax || name[0] == '.' || name.AsSpan().ContainsAnyExcept(AllowedInNames))
        {
            throw new InvalidDataException("The snapshot contains a file with an invalid name.");
        }

        if (!_names.Add(name) || _names.Count > FilesMax)
        {
            throw new InvalidDataException($"The snapshot contains the file '{name}' twice, or has too many files.");
        }

        return new(Path.Combine(_path!, name), FileMode.CreateNew, FileAccess.Write, FileShare.None, 0, useAsync: true);
    }

    private async ValueTask CloseFileAsync()
    {
        if (_file is { } file)
        {
            NativeFile.Calls.SyncData(file.SafeFileHandle, file.Name);
            _file = null;
            _fileName = null;
            await file.DisposeAsync().ConfigureAwait(false);
        }
    }
}

/// <summary>Checks the files of a snapshot. The checksums of a transfer cannot do this, because they match damaged files too.</summary>
file static class SnapshotFiles
{
    /// <exception cref="RocksException">A file is damaged, missing or unreadable.</exception>
    public static Task VerifyAsync(string path) => Task.Factory.StartNew(
        () =>
        {
            using var settings = new RocksSettings(StoreOptions.Frugal);
            using var database = RocksDatabase.Open(path, settings.Keys, settings.Values, isReadOnly: true);
            database.VerifyChecksums();
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
