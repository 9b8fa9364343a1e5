// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Encodes one frame at a time. The buffer is reused to avoid an allocation per write.</summary>
internal sealed class FrameWriter
{
    private const int InitialBytes = 64 * 1024;
    private const int ReusedBytesMax = 16 * 1024 * 1024;

    private byte[] _buffer = new byte[InitialBytes];
    private int _length;
    private uint _records;

    /// <summary>Current size of the frame in bytes, including the header.</summary>
    public int LengthBytes => _length;

    public bool IsEmpty => _records == 0;

    /// <summary>Starts a new frame.</summary>
    public void Begin()
    {
        if (_buffer.Length > ReusedBytesMax)
        {
            _buffer = new byte[InitialBytes]; // release the oversized buffer after a large write
        }

        _length = LogFormat.FrameHeaderBytes;
        _records = 0;
    }

    public void AddSegmentHeader(LogIdentity identity, uint salt)
    {
        var record = AddRecord(RecordKind.SegmentHeader, LogFormat.SegmentHeaderBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(record[1..], LogFormat.Version);
        BinaryPrimitives.WriteUInt64LittleEndian(record[5..], identity.ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(record[13..], identity.Member.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(record[21..], salt);
    }

    public void Add(HardState state)
    {
        var record = AddRecord(RecordKind.HardState, LogFormat.HardStateBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(record[1..], state.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(record[9..], state.Vote.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(record[17..], state.Commit.Value);
    }

    public void Add(LogEntry entry)
    {
        var data = entry.Data.Span;
        var record = AddRecord(RecordKind.Entry, LogFormat.EntryHeaderBytes + data.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(record[1..], entry.Id.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(record[9..], entry.Id.Index.Value);
        record[17] = (byte)entry.Kind;
        BinaryPrimitives.WriteUInt32LittleEndian(record[18..], (uint)data.Length);
        data.CopyTo(record[LogFormat.EntryHeaderBytes..]);
    }

    public void AddSnapshot(EntryId last) => AddEntryId(RecordKind.Snapshot, last);

    public void AddCompaction(EntryId last) => AddEntryId(RecordKind.Compaction, last);

    /// <summary>Completes the frame and returns its bytes, which are valid until the next call to <see cref="Begin"/>.</summary>
    public ReadOnlySpan<byte> Complete(ulong number, uint previous, uint salt, out uint checksum)
    {
        var bodyBytes = (uint)(_length - LogFormat.FrameHeaderBytes);
        var total = (int)LogFormat.FrameBytes(bodyBytes);
        Reserve(total - _length);
        _buffer.AsSpan(_length, total - _length).Fill(LogFormat.EndMark);
        var frame = _buffer.AsSpan(0, total);
        BinaryPrimitives.WriteUInt32LittleEndian(frame, LogFormat.Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], bodyBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[8..], number);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[16..], previous);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[20..], _records);
        checksum = LogFormat.Checksum(salt, frame);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[24..], checksum);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[28..], LogFormat.HeaderChecksum(salt, frame));
        return frame;
    }

    private void AddEntryId(RecordKind kind, EntryId id)
    {
        var record = AddRecord(kind, LogFormat.EntryIdBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(record[1..], id.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(record[9..], id.Index.Value);
    }

    private Span<byte> AddRecord(RecordKind kind, int bytes)
    {
        Reserve(bytes);
        var record = _buffer.AsSpan(_length, bytes);
        record[0] = (byte)kind;
        _length += bytes;
        _records++;
        return record;
    }

    private void Reserve(int bytes)
    {
        var needed = checked(_length + bytes);
        if (needed > _buffer.Length)
        {
            Array.Resize(ref _buffer, (int)Math.Min(Array.MaxLength, Math.Max(needed, _buffer.Length * 2L)));
        }
    }
}
