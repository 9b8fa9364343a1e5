// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>
/// Keeps the segments that a compaction has released, and reads compacted entries. A spare segment differs from a live one only in its
/// name. It is verified when it is read, and not at a start. The methods block, and can run concurrently with the log's writer.
/// </summary>
public sealed class SpareLog
{
    private readonly IDisk _disk;
    private readonly LogOptions _options;
    private readonly LogIdentity _identity;
    private readonly SegmentList _segments;

    /// <summary>Keeps a segment from being renamed while a reader opens it.</summary>
    private readonly Lock _naming = new();

    private long _bytes;

    internal SpareLog(IDisk disk, LogOptions options, LogIdentity identity, SegmentList segments)
    {
        (_disk, _options, _identity, _segments) = (disk, options, identity, segments);
        var found = new List<(LogSegment Segment, long UnixMs)>();
        foreach (var name in options.KeepsSpare ? disk.List() : [])
        {
            if (LogFormat.ParseSpareName(name) is var (first, last, unixMs))
            {
                found.Add((new(number: 0) { Name = name, First = first, Last = last, Bytes = Measure(name) }, unixMs));
            }
        }

        segments.Recover(found);
        _bytes = found.Sum(static spare => spare.Segment.Bytes);
    }

    /// <inheritdoc cref="ISpareLog.Oldest"/>
    public LogIndex Oldest => _segments.Oldest;

    /// <inheritdoc cref="ISpareLog.Segments"/>
    public IReadOnlyList<SpareSegment> Segments => _segments.Spare;

    /// <summary>The disk space of the spare segments, including those that are being deleted.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <inheritdoc cref="ISpareLog.ReadAsync"/>
    public (EntryId Previous, IReadOnlyList<LogEntry> Entries)? Read(LogIndex from, LogIndex last)
    {
        if (_segments.Find(from.Previous) is not { Segment: var before } || ReadSegment(from.Previous, from, last) is not { } entries)
        {
            return null;
        }

        if (entries[0].Id.Index < from)
        {
            return (entries[0].Id, entries[1..]);
        }

        // A reader that has come through the previous segment need not read it again.
        EntryId known;
        lock (_naming)
        {
            known = before.LastRead;
        }

        var previous = known.Index == from.Previous ? known : ReadSegment(from.Previous, from.Previous, from.Previous)?[0].Id;
        return previous is { } id ? (id, entries) : null;
    }

    /// <summary>Takes the segments that end before an index out of the spare log.</summary>
    /// <returns>The work that deletes their files, or null if there are none.</returns>
    public Action? DropBefore(LogIndex index) => _segments.DropBefore(index) is { Length: > 0 } dropped ? () => Delete(dropped) : null;

    /// <summary>Renames or deletes released segments. Calls must be in the order of the release.</summary>
    /// <exception cref="IOException">A segment could not be deleted. Later segments must not be retired.</exception>
    internal void Retire(LogSegment[] released)
    {
        foreach (var segment in released)
        {
            if (!_options.KeepsSpare || segment.IsEmpty || !TryKeep(segment))
            {
                _disk.Delete(segment.Name);
            }

            // Each change is made durable before the next one, so that a crash cannot leave a gap between live segments.
            _disk.SyncDirectory();
        }
    }

    /// <summary>Renames a segment without disturbing its readers.</summary>
    private void Rename(LogSegment segment, string name)
    {
        lock (_naming)
        {
            _disk.Rename(segment.Name, name);
            segment.Name = name;
        }
    }

    /// <summary>Returns the files of the live segments. The spare ones are not needed for a start.</summary>
    internal NeededFile[] ListNeededFiles()
    {
        lock (_naming)
        {
            return [.. _segments.Live.Select(segment => new NeededFile(_disk.Describe(segment.Name), segment.FileBytes))];
        }
    }

    private bool TryKeep(LogSegment segment)
    {
        try
        {
            var (bytes, now) = (Measure(segment.Name), _options.UnixTimeMs());
            Rename(segment, LogFormat.SpareName(segment.First, segment.Last, now));
            Interlocked.Add(ref _bytes, bytes);
            _segments.AddSpare(segment, bytes, now);
            return true;
        }
        catch (IOException)
        {
            // On a full volume, even a longer name can fail, whereas a deletion frees space.
            _segments.Forget(segment);
            return false;
        }
    }

    private void Delete((string Name, long Bytes)[] files)
    {
        foreach (var (name, bytes) in files)
        {
            _disk.Delete(name);
            Interlocked.Add(ref _bytes, -bytes);
        }
    }

    private long Measure(string name)
    {
        using var file = _disk.Open(name);
        return file.LengthBytes;
    }

    /// <summary>Returns those entries from <paramref name="first"/> to <paramref name="last"/> that share a segment with another.</summary>
    private LogEntry[]? ReadSegment(LogIndex first, LogIndex within, LogIndex last)
    {
        if (_segments.Find(within) is not { Segment: var segment } found)
        {
            return null;
        }

        (first, last) = (LogIndex.Max(first, found.First), LogIndex.Min(last, found.Last));
        try
        {
            var content = GC.AllocateUninitializedArray<byte>(checked((int)found.Bytes));
            using var file = Open(segment);
            var entries = Parse(content.AsMemory(0, file.Read(0, content)), first, last);
            lock (_naming)
            {
                segment.LastRead = entries[^1].Id;
            }

            return entries;
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException or OverflowException)
        {
            if (_segments.Find(within) is null)
            {
                return null; // dropped in the meantime
            }

            _segments.HideBefore(last.Next);
            var cause = error is CorruptLogException corrupt ? $"it is damaged at byte {corrupt.Offset}." : error.Message;
            throw new IOException($"Cannot read '{_disk.Describe(segment.Name)}': {cause}", error);
        }
    }

    private IDiskFile Open(LogSegment segment)
    {
        lock (_naming)
        {
            return _disk.Open(segment.Name);
        }
    }

    /// <summary>A segment can contain an index several times. The last write is the valid one. The entries refer to the content.</summary>
    private LogEntry[] Parse(ReadOnlyMemory<byte> content, LogIndex first, LogIndex last)
    {
        var entries = new LogEntry[checked((int)(last.Value - first.Value + 1))];
        var reader = new SegmentReader("", content.Span, isLast: false);
        FrameChain? chain = null;
        for (var start = 0; reader.TryRead(ref chain, out var header, out var frame); start = reader.Position)
        {
            if (start == 0)
            {
                reader.Salt = ReadSalt(frame, header.Records);
                continue;
            }

            for (var body = content.Slice(start + LogFormat.FrameHeaderBytes, frame.Length); !body.IsEmpty;)
            {
                var record = body[..LogReplay.GetRecordBytes(body.Span)];
                if ((RecordKind)record.Span[0] == RecordKind.Entry && LogReplay.ReadId(record.Span) is var id
                    && id.Index >= first && id.Index <= last)
                {
                    entries[id.Index.Value - first.Value] = new(id, (EntryKind)record.Span[17], record[LogFormat.EntryHeaderBytes..]);
                }

                body = body[record.Length..];
            }
        }

        return Array.IndexOf(entries, null) < 0 ? entries : throw new InvalidDataException("entries are missing.");
    }

    private uint ReadSalt(ReadOnlySpan<byte> frame, uint records)
    {
        var replay = new LogReplay();
        replay.Read(frame, records, []);
        return replay.Header is (LogFormat.Version, var identity, var salt) && identity == _identity
            ? salt
            : throw new InvalidDataException("it belongs to another member or version.");
    }
}
