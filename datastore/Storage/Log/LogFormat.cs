// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;
using Raft.Protocol;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>Constants and checksums for the log format; see <c>docs/explanation/formats.md</c>.</summary>
internal static class LogFormat
{
    public const uint Version = 1;
    public const uint Magic = 0x31_54_46_52; // "RFT1"
    public const byte EndMark = 0xA5;
    public const int FrameHeaderBytes = 32;
    public const int Alignment = 8;

    public const int SegmentHeaderBytes = 1 + 4 + 8 + 8 + 4;
    public const int HardStateBytes = 1 + 8 + 8 + 8;
    public const int EntryHeaderBytes = 1 + 8 + 8 + 1 + 4;
    public const int EntryIdBytes = 1 + 8 + 8;

    /// <summary>The last of these files always has zeros after its frames.</summary>
    public const string SegmentSuffix = ".wal";

    /// <summary>The suffix before cluster version 9. Such files are only read: by a salvage, and before they are renamed.</summary>
    public const string FormerSuffix = ".log";

    /// <summary>An empty file names the last segment. Without this mark, a log that has lost that segment would look whole.</summary>
    public const string MarkPrefix = "last-";

    /// <summary>Temporary name of the next segment while it is being zero-filled in the background.</summary>
    public const string PreparedName = "prepared" + AtomicFile.TemporarySuffix;

    /// <summary>Temporary name of a segment that is created on demand. The file is renamed once its header is durable.</summary>
    public const string UnpreparedName = "next" + AtomicFile.TemporarySuffix;

    public static string SegmentName(ulong number, string suffix = SegmentSuffix) => $"{number:x16}{suffix}";

    /// <summary>Parses the segment number from a file name. Returns null if the file is not a segment.</summary>
    public static ulong? SegmentNumber(string name) =>
        name.Length > 16 && name[16..] is SegmentSuffix or FormerSuffix
        && ulong.TryParse(name.AsSpan(0, 16), System.Globalization.NumberStyles.AllowHexSpecifier, null, out var number)
        && name == SegmentName(number, name[16..])
            ? number
            : null;

    public static string MarkName(ulong number) => $"{MarkPrefix}{number:x16}";

    /// <summary>Returns the segment that a mark names, or null for other files.</summary>
    public static ulong? MarkedNumber(string name) =>
        name.StartsWith(MarkPrefix, StringComparison.Ordinal) ? ParseNumber(name[MarkPrefix.Length..]) : null;

    public static bool HasFormerName(string segment) => segment.EndsWith(FormerSuffix, StringComparison.Ordinal);

    /// <summary>The name describes the segment, so that a start need not read it.</summary>
    public static string SpareName(LogIndex first, LogIndex last, long unixMs) => $"{first.Value:x16}-{last.Value:x16}-{unixMs:x16}.spare";

    /// <summary>Parses the name of a spare segment. Returns null for other files.</summary>
    public static (LogIndex First, LogIndex Last, long UnixMs)? ParseSpareName(string name) =>
        name.Split('-', '.') is [var first, var last, var time, "spare"]
        && ParseNumber(first) is { } from && ParseNumber(last) is { } to && ParseNumber(time) is { } unixMs
            ? (new(from), new(to), (long)unixMs)
            : null;

    /// <summary>Returns the size of a frame, including the header and the end mark (1 to 8 bytes).</summary>
    public static long FrameBytes(uint bodyBytes) => (FrameHeaderBytes + (long)bodyBytes + Alignment) / Alignment * Alignment;

    /// <summary>Computes the checksum of a complete frame.</summary>
    public static uint Checksum(uint salt, ReadOnlySpan<byte> frame) =>
        Crc32C.Append(Crc32C.Append(salt, frame[..24]), frame[FrameHeaderBytes..]);

    /// <summary>Computes the checksum of a frame header.</summary>
    public static uint HeaderChecksum(uint salt, ReadOnlySpan<byte> frame) => Crc32C.Append(salt, frame[..28]);

    private static ulong? ParseNumber(string text) =>
        ulong.TryParse(text, System.Globalization.NumberStyles.AllowHexSpecifier, null, out var number) ? number : null;
}

internal readonly record struct FrameHeader(
    uint Magic, uint BodyBytes, ulong Number, uint Previous, uint Records, uint Checksum, uint HeaderChecksum)
{
    public static FrameHeader Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt32LittleEndian(bytes),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[20..]),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[24..]),
        BinaryPrimitives.ReadUInt32LittleEndian(bytes[28..]));
}

/// <summary>The type of a record. The numeric values are part of the format; never reuse one.</summary>
internal enum RecordKind : byte
{
    SegmentHeader = 1,
    HardState = 2,
    Entry = 3,
    Snapshot = 4,
    Compaction = 5,
}
