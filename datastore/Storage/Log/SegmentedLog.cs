// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Protocol;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>
/// The synchronous core of the write-ahead log: when a method returns, its changes are durable. The simulator uses it directly;
/// <see cref="WriteAheadLog"/> adds a thread and group commit. Not thread-safe, except for <see cref="PrepareNextSegment"/> and
/// <see cref="Spare"/>. Do not use the log after a method has thrown an exception.
/// </summary>
public sealed class SegmentedLog : IDisposable
{
    /// <summary>
    /// The number of bytes that are zero-filled per sync. Log syncs queue behind this data, so syncing a whole segment at once would stall
    /// writes.
    /// </summary>
    private const int ZeroFillBytes = 512 * 1024;

    /// <summary>
    /// The average frame size up to which segments are zero-filled. The filling saves a fixed time per sync, but doubles the bytes written.
    /// </summary>
    private const int ZeroFilledFrameBytesMax = 12 * 1024;

    private static readonly byte[] Zeros = new byte[ZeroFillBytes];

    private readonly IDisk _disk;
    private readonly LogOptions _options;
    private readonly LogIdentity _identity;
    private readonly FrameWriter _frame = new();

    // The next frame is written to the current segment, at _position in _file.
    private readonly SegmentList _segments;
    private SegmentFile? _file;
    private SegmentFile? _prepared;
    private long _position;
    private (long Frames, long Bytes) _writtenToSegment;
    private uint _salt;
    private FrameChain _chain;

    private LogTail _tail;

    internal SegmentedLog(IDisk disk, LogOptions options, LogIdentity identity, LogEnd end)
    {
        (_disk, _options, _identity) = (disk, options, identity);
        (_file, _position, _salt, _chain, _tail) = (end.File, end.Position, end.Salt, end.Chain, end.Tail);
        _segments = new(end.Segments, end.Segments.Find(static segment => !segment.IsEmpty)?.First ?? _tail.Base.Index.Next);
        Spare = new(disk, options, identity, _segments);
    }

    public SpareLog Spare { get; }

    /// <summary>
    /// Whether <see cref="PrepareNextSegment"/> should be called, which is the case once the current segment is half full of small frames.
    /// </summary>
    public bool NeedsNextSegment =>
        _options.ZeroAhead && _position > _options.SegmentBytes / 2 && Volatile.Read(ref _prepared) is null
        && _writtenToSegment.Bytes <= _writtenToSegment.Frames * ZeroFilledFrameBytesMax;

    /// <summary>Creates an empty log in an empty directory.</summary>
    public static void Create(IDisk disk, LogOptions options, LogIdentity identity)
    {
        using var log = new SegmentedLog(disk, options, identity, LogEnd.None);
        if (options.ZeroAhead)
        {
            log.PrepareNextSegment();
        }

        log.BeginSegment();
    }

    /// <summary>Opens a log and removes the last frame if it was torn by a crash.</summary>
    /// <exception cref="CorruptLogException">The log is damaged. No files were modified.</exception>
    /// <exception cref="ForeignLogException">The log belongs to another member. No files were modified.</exception>
    public static (SegmentedLog Log, RecoveredLog Recovered) Open(IDisk disk, LogOptions options, LogIdentity identity)
    {
        var (end, recovered) = LogRecovery.Run(disk, options, identity);
        var log = new SegmentedLog(disk, options, identity, end);
        if (!disk.List().Contains(LogFormat.MarkName(end.Segments[^1].Number)))
        {
            log.MarkLastSegment();
        }

        return (log, recovered);
    }

    /// <summary>Appends the writes in order, with one sync per frame.</summary>
    /// <returns>The number of frames written.</returns>
    /// <exception cref="IOException">A write or sync failed. It is unknown which of the writes are durable.</exception>
    /// <exception cref="InvalidOperationException">An entry is not contiguous with the log.</exception>
    public int Append(IReadOnlyList<LogWrite> writes)
    {
        var syncs = 0;
        for (var next = 0; next < writes.Count; syncs++)
        {
            var first = next;
            var tail = _tail;
            _frame.Begin();
            do
            {
                tail = Encode(writes[next++], tail);
            }
            while (next < writes.Count && _frame.LengthBytes < _options.FrameBytesMax);

            if (!_frame.IsEmpty)
            {
                WriteFrame();
            }

            _tail = tail;
            for (; first < next; first++)
            {
                _segments.Track(writes[first], _position);
            }
        }

        return syncs;
    }

    /// <summary>Deletes, or makes spare, the segments that contain no entries after the given entry.</summary>
    /// <exception cref="IOException">The segments could not be deleted.</exception>
    public void CompactUpTo(EntryId last) => Spare.Retire(ReleaseSegments(last));

    /// <summary>
    /// Removes from the log all segments that contain no entries after the given entry, and returns them.
    /// </summary>
    /// <exception cref="IOException">A write or sync failed.</exception>
    internal LogSegment[] ReleaseSegments(EntryId last)
    {
        if (last.Index > _tail.Base.Index)
        {
            _tail = _tail.CompactedUpTo(last);
        }

        var released = _segments.FindCompacted(_tail.Base.Index);
        if (released.Length == 0)
        {
            return [];
        }

        // Persist the compaction record before deleting segments. Otherwise, recovery would report the deleted entries as missing.
        _frame.Begin();
        _frame.AddCompaction(_tail.Base);
        WriteFrame();
        _segments.Release(released.Length, _options.KeepsSpare);
        return released;
    }

    /// <summary>
    /// Creates the next segment file and fills it with zeros. This method can run concurrently with the other methods, but only one call
    /// may be in progress at a time.
    /// </summary>
    public void PrepareNextSegment()
    {
        var file = _disk.Create(LogFormat.PreparedName, _options.SegmentBytes);
        try
        {
            for (long offset = 0; offset < _options.SegmentBytes; offset += ZeroFillBytes)
            {
                file.Write(offset, Zeros.AsSpan(0, (int)Math.Min(ZeroFillBytes, _options.SegmentBytes - offset)));
                file.Sync();
            }
        }
        catch (IOException)
        {
            file.Dispose();
            throw;
        }

        Volatile.Write(ref _prepared, new(file, LogFormat.PreparedName));
    }

    public void Dispose()
    {
        _file?.File.Dispose();
        Interlocked.Exchange(ref _prepared, null)?.File.Dispose();
    }

    /// <summary>Adds a write to the frame and returns the resulting log state.</summary>
    private LogTail Encode(LogWrite write, LogTail tail)
    {
        if (write.Snapshot is { } snapshot)
        {
            _frame.AddSnapshot(snapshot);
            tail = tail with { Base = snapshot, Last = snapshot.Index };
        }

        if (write.HardState is { } state)
        {
            _frame.Add(state);
            tail = tail with { HardState = state };
        }

        foreach (var entry in write.Entries)
        {
            if (entry.Id.Index <= tail.Base.Index || entry.Id.Index > tail.Last.Next)
            {
                throw new InvalidOperationException(
                    $"Entry {entry.Id} does not continue the log, which contains the entries after {tail.Base} up to {tail.Last}.");
            }

            _frame.Add(entry);
            tail = tail with { Last = entry.Id.Index };
        }

        return tail;
    }

    /// <summary>Writes and syncs the frame, starting a new segment first if the current one is full.</summary>
    private void WriteFrame()
    {
        var frameBytes = LogFormat.FrameBytes((uint)(_frame.LengthBytes - LogFormat.FrameHeaderBytes));
        if (_position + frameBytes > _options.SegmentBytes && _segments.Current!.HasFrames)
        {
            BeginSegment();
        }

        KeepZeroTail(_position + frameBytes);
        Write(_frame);
        _segments.Current!.HasFrames = true;
        _file!.File.Sync();
    }

    /// <summary>Makes the file durably longer than its frames, so that a truncated file differs from a torn frame.</summary>
    private void KeepZeroTail(long end)
    {
        if (end >= _segments.Current!.FileBytes)
        {
            var length = Math.Max(end + LogFormat.Alignment, _options.SegmentBytes);
            _options.SpaceWait.Run((_file!.File, Length: length), static target => target.File.SetLength(target.Length));
            _file.File.Sync();
            _segments.Current.FileBytes = length;
        }
    }

    /// <summary>The segment's name must be durable already. The mark need not be, because it guards against people, not crashes.</summary>
    private void MarkLastSegment()
    {
        try
        {
            var mark = LogFormat.MarkName(_segments.Current!.Number);
            _disk.Create(mark, lengthBytes: 0).Dispose();
            foreach (var older in _disk.List().Where(name => name != mark && LogFormat.MarkedNumber(name) is not null))
            {
                _disk.Delete(older);
            }
        }
        catch (IOException error) when (_options.SpaceWait?.Covers(error) == true)
        {
            // The log is valid without the mark.
        }
    }

    /// <summary>Returns the prepared file, unless there is none, or a job has cleaned up temporary files.</summary>
    private SegmentFile? TakePrepared()
    {
        if (Interlocked.Exchange(ref _prepared, null) is not { } prepared)
        {
            return null;
        }

        if (_disk.List().Contains(prepared.Name))
        {
            return prepared;
        }

        prepared.File.Dispose();
        return null;
    }

    private void Write(FrameWriter frame)
    {
        var bytes = frame.Complete(_chain.Number + 1, _chain.Checksum, _salt, out var checksum);
        while (true)
        {
            try
            {
                _file!.File.Write(_position, bytes);
                break;
            }
            catch (IOException error) when (_options.SpaceWait?.Covers(error) == true)
            {
                _options.SpaceWait.Pause(error); // a large frame can exceed the space that its segment has reserved
            }
        }

        _position += bytes.Length;
        _writtenToSegment = (_writtenToSegment.Frames + 1, _writtenToSegment.Bytes + bytes.Length);
        _chain = new(_chain.Number + 1, checksum);
    }

    /// <summary>
    /// Starts a segment. The first frame is synced before the file is renamed into place, so an invalid first frame always indicates
    /// corruption. That frame repeats the hard state and the log base, because earlier segments may be deleted.
    /// </summary>
    private void BeginSegment()
    {
        _file?.File.Dispose();
        _options.SpaceWait.Run(this, static log => log._file = log.TakePrepared()
            ?? new(log._disk.Create(LogFormat.UnpreparedName, log._options.SegmentBytes), LogFormat.UnpreparedName));
        var number = (_segments.Current?.Number ?? 0) + 1;
        var salt = CreateSalt(number);
        (_position, _salt, _writtenToSegment) = (0, 0, default);

        var header = new FrameWriter();
        header.Begin();
        header.AddSegmentHeader(_identity, salt);
        header.Add(_tail.HardState);
        header.AddCompaction(_tail.Base);
        Write(header);
        _file!.File.Sync();
        var name = LogFormat.SegmentName(number);
        _disk.Rename(_file.Name, name);
        _disk.SyncDirectory();
        _segments.Add(new(number) { Name = name, FileBytes = _file.File.LengthBytes });
        _salt = salt;
        MarkLastSegment();
    }

    /// <summary>
    /// Returns a salt that clients cannot predict. Without it, a client could embed a valid frame in a value, and recovery could then
    /// mistake a torn write for corruption.
    /// </summary>
    private uint CreateSalt(ulong segment)
    {
        Span<byte> seed = stackalloc byte[24];
        BinaryPrimitives.WriteUInt64LittleEndian(seed, _identity.ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(seed[8..], _identity.Member.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(seed[16..], segment);
        return Crc32C.Append(_chain.Checksum, seed) | 1;
    }
}
