// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Storage.Log;

/// <summary>Rebuilds the log contents by replaying the records in order.</summary>
internal sealed class LogReplay
{
    private readonly List<LogEntry> _entries = [];

    /// <summary>
    /// Number of compacted entries at the start of <see cref="_entries"/>. Their slots hold null until the replay is complete.
    /// </summary>
    private int _compacted;

    public HardState HardState { get; private set; }

    /// <summary>The last compacted entry, which immediately precedes the first entry in the log.</summary>
    public EntryId Base { get; private set; }

    /// <summary>The header of the latest segment.</summary>
    public (uint Version, LogIdentity Identity, uint Salt) Header { get; private set; }

    /// <summary>Index of the last entry.</summary>
    public LogIndex Last => _entries.Count > _compacted ? _entries[^1].Id.Index : Base.Index;

    /// <summary>Replays the records in a frame.</summary>
    /// <param name="body">The verified body of the frame.</param>
    /// <param name="records">Number of records in the body.</param>
    /// <param name="segments">The segments up to the one that contains the frame. Their <see cref="LogSegment.Last"/> is updated.</param>
    /// <exception cref="InvalidDataException">
    /// The records are invalid despite a correct checksum, which indicates a bug in the writer.
    /// </exception>
    public void Read(ReadOnlySpan<byte> body, uint records, List<LogSegment> segments)
    {
        for (; records > 0; records--)
        {
            var size = GetRecordBytes(body);
            var record = body[..size];
            switch ((RecordKind)record[0])
            {
                case RecordKind.SegmentHeader:
                    Header = (
                        BinaryPrimitives.ReadUInt32LittleEndian(record[1..]),
                        new(ReadUInt64(record[5..]), new(ReadUInt64(record[13..]))),
                        BinaryPrimitives.ReadUInt32LittleEndian(record[21..]));
                    if (Header.Version > LogFormat.Version)
                    {
                        return; // the caller rejects the file; later records may be of an unknown kind
                    }

                    break;
                case RecordKind.HardState:
                    HardState = new(new(ReadUInt64(record[1..])), new(ReadUInt64(record[9..])), new(ReadUInt64(record[17..])));
                    break;
                case RecordKind.Entry:
                    var entry = new LogEntry(ReadId(record), (EntryKind)record[17], record[LogFormat.EntryHeaderBytes..].ToArray());
                    Append(entry);
                    LogSegment.Append(segments, entry.Id.Index, entry.Id.Index);
                    break;
                case RecordKind.Snapshot:
                    _entries.Clear();
                    _compacted = 0;
                    Base = ReadId(record);
                    LogSegment.Truncate(segments, new(1));
                    break;
                case RecordKind.Compaction:
                    Compact(ReadId(record));
                    break;
            }

            body = body[size..];
        }

        if (!body.IsEmpty)
        {
            throw new InvalidDataException("a frame has data after its last record.");
        }
    }

    /// <summary>Returns the log contents after all records have been replayed.</summary>
    /// <exception cref="InvalidDataException">Entries are missing.</exception>
    public RecoveredLog Complete()
    {
        if (_entries.Count > _compacted && _entries[_compacted].Id.Index != Base.Index.Next)
        {
            throw new InvalidDataException(
                $"the entries between {Base.Index} and {_entries[_compacted].Id.Index} are missing.");
        }

        return new(HardState, Base, _compacted == 0 ? _entries : _entries.GetRange(_compacted, _entries.Count - _compacted));
    }

    /// <summary>
    /// Appends an entry and removes the entries that it replaces. The first entry need not follow <see cref="Base"/>: if segments were
    /// deleted, the compaction record that covers them appears later in the log. <see cref="Complete"/> checks that no gap remains.
    /// </summary>
    private void Append(LogEntry entry)
    {
        var index = entry.Id.Index.Value;
        if (index <= Base.Index.Value || (_entries.Count > _compacted && index > Last.Value + 1))
        {
            throw new InvalidDataException(
                $"entry {index} does not continue the log, which contains the entries after {Base.Index} up to {Last}.");
        }

        if (_entries.Count > _compacted)
        {
            var first = _entries[_compacted].Id.Index.Value;
            var kept = _compacted + (int)(Math.Max(index, first) - first);
            _entries.RemoveRange(kept, _entries.Count - kept);
        }

        _entries.Add(entry);
    }

    private void Compact(EntryId last)
    {
        if (last.Index <= Base.Index)
        {
            return;
        }

        Base = last;
        while (_compacted < _entries.Count && _entries[_compacted].Id.Index <= last.Index)
        {
            _entries[_compacted++] = null!; // clear the slot; removing entries one by one would take quadratic time
        }
    }

    public static int GetRecordBytes(ReadOnlySpan<byte> body)
    {
        var size = body.IsEmpty ? 0 : (RecordKind)body[0] switch
        {
            RecordKind.SegmentHeader => LogFormat.SegmentHeaderBytes,
            RecordKind.HardState => LogFormat.HardStateBytes,
            RecordKind.Snapshot or RecordKind.Compaction => LogFormat.EntryIdBytes,
            RecordKind.Entry when body.Length >= LogFormat.EntryHeaderBytes =>
                LogFormat.EntryHeaderBytes + (long)BinaryPrimitives.ReadUInt32LittleEndian(body[18..]),
            _ => 0,
        };
        return size > 0 && size <= body.Length
            ? (int)size
            : throw new InvalidDataException("a frame contains a record of an unknown kind or with an invalid length.");
    }

    public static EntryId ReadId(ReadOnlySpan<byte> record) => new(new(ReadUInt64(record[1..])), new(ReadUInt64(record[9..])));

    private static ulong ReadUInt64(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes);
}
