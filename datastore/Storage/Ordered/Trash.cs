// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Ordered;

/// <summary>
/// Frees the space of obsolete files in small pieces. While a disk discards the blocks of a file, syncs of the log wait, for about a
/// millisecond per MiB. Some disks save discards up for seconds, so the rate is low too. RocksDB can pause between files, but its C API
/// cannot divide them. Thread-safe.
/// </summary>
/// <remarks>
/// Each file gets a second name, which ends in <c>.trash</c>, so that RocksDB's deletion frees nothing. A file shrinks only once it has no
/// other name, because a snapshot may have linked it. RocksDB deletes the names that remain at the next start.
/// </remarks>
internal sealed class Trash(TimeProvider time)
{
    private const long PieceBytesMin = 2 << 20;

    /// <summary>A larger backlog has larger pieces, so that the deletions keep up with any rate of merges.</summary>
    private const long BacklogPieces = 600;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The time for RocksDB and its open cursors to release a file. After that, the owner of its last name frees it.</summary>
    private static readonly TimeSpan ReleaseTime = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();

    /// <summary>A thread is running exactly while this queue is not empty.</summary>
    private readonly Queue<Entry> _files = [];

    private long _bytes;
    private volatile bool _spreads;

    /// <summary>Sets whether files may keep their space for a while. If not, those that are waiting are deleted at once.</summary>
    public void Spread(bool spreads) => _spreads = spreads;

    /// <summary>Takes over a file that is about to be deleted. After any failure, that deletion frees the space as usual.</summary>
    public void Add(string path)
    {
        var file = new FileInfo($"{path}.trash");
        if (!_spreads || !NativeFile.TryLink(path, file.FullName) || !file.Exists)
        {
            return;
        }

        // A file system that does not count names could let a file shrink that is still in use.
        if (NativeFile.CountLinks(file.FullName) is not > 1)
        {
            TryRun(file.Delete);
            return;
        }

        lock (_lock)
        {
            _files.Enqueue(new(file.FullName, file.Length, time.GetTimestamp()));
            _bytes += file.Length;
            if (_files.Count == 1)
            {
                new Thread(Empty) { IsBackground = true, Name = "trash" }.Start(_files.Peek());
            }
        }
    }

    private void Empty(object? first)
    {
        for (var entry = (Entry?)first; entry is not null;)
        {
            TryRun(() => Shrink(entry));
            TryRun(() => File.Delete(entry.Path));
            lock (_lock)
            {
                _bytes -= _files.Dequeue().Bytes;
                _files.TryPeek(out entry);
            }
        }
    }

    private void Shrink(Entry entry)
    {
        while (_spreads && NativeFile.CountLinks(entry.Path) > 1 && time.GetElapsedTime(entry.AddedAt) < ReleaseTime)
        {
            Thread.Sleep(Pause);
        }

        if (NativeFile.CountLinks(entry.Path) != 1)
        {
            return;
        }

        using var file = File.OpenHandle(entry.Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        for (var remaining = entry.Bytes; remaining > 0 && _spreads;)
        {
            var pieceMax = Math.Max(PieceBytesMin, Volatile.Read(ref _bytes) / BacklogPieces);
            var piece = Math.Min(remaining, pieceMax);
            RandomAccess.SetLength(file, remaining -= piece);

            // The file system discards blocks when it commits their release, so unsynced pieces would add up.
            RandomAccess.FlushToDisk(file);
            Thread.Sleep(Pause * piece / pieceMax);
        }
    }

    private static void TryRun(Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The file has been deleted with its generation, or the disk has failed, which the store's next write reports.
        }
    }

    private sealed record Entry(string Path, long Bytes, long AddedAt);
}
