// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Ports;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>
/// Opens a log. Reads and verifies all segments before changing anything, and then removes any torn frame and unused temporary segment
/// files.
/// </summary>
internal static class LogRecovery
{
    public static (LogEnd End, RecoveredLog Recovered) Run(IDisk disk, LogOptions options, LogIdentity identity)
    {
        var names = FindSegments(disk);
        var replay = new LogReplay();
        var segments = new List<LogSegment>();
        FrameChain? chain = null;
        var (position, salt, hasTornFrame) = (0, 0u, false);
        byte[] buffer = [];
        foreach (var name in names)
        {
            var segment = new LogSegment(LogFormat.SegmentNumber(name)!.Value) { Name = name };
            segments.Add(segment);
            var content = ReadFile(disk, name, ref buffer);
            var reader = new SegmentReader(disk.Describe(name), content, isLast: name == names[^1]);
            ReadSegment(ref reader, ref chain, replay, segments, identity);
            if (name == names[^1] && !LogFormat.HasFormerName(name) && reader.LacksZeroTail)
            {
                throw reader.Corrupt("the file has been truncated, which a crash cannot cause.");
            }

            (position, salt, hasTornFrame) = (reader.Position, reader.Salt, reader.HasTornFrame);
            (segment.Bytes, segment.FileBytes) = (position, content.Length);
        }

        var lastName = names[^1];
        RecoveredLog recovered;
        try
        {
            recovered = replay.Complete();
        }
        catch (InvalidDataException error)
        {
            throw new CorruptLogException(disk.Describe(names[0]), 0, error.Message);
        }

        var file = disk.Open(lastName);
        if (hasTornFrame)
        {
            ClearFrom(file, position, options.SegmentBytes);
        }

        segments[^1].FileBytes = file.LengthBytes;
        DeleteUnusedFiles(disk);
        return (
            new(segments, new(file, lastName), position, salt, chain!.Value, new(replay.HardState, replay.Base, replay.Last)),
            recovered);
    }

    private static void ReadSegment(
        ref SegmentReader reader, ref FrameChain? chain, LogReplay replay, List<LogSegment> segments, LogIdentity identity)
    {
        var isFirstFrame = true;
        while (true)
        {
            var start = reader;
            if (!reader.TryRead(ref chain, out var header, out var body))
            {
                if (isFirstFrame)
                {
                    throw reader.Corrupt("the segment is empty, which a crash cannot cause.");
                }

                return;
            }

            try
            {
                replay.Read(body, header.Records, segments);
            }
            catch (InvalidDataException error)
            {
                throw start.Corrupt(error.Message);
            }

            if (isFirstFrame)
            {
                CheckHeader(replay, identity, start);
                reader.Salt = replay.Header.Salt;
                isFirstFrame = false;
            }
            else
            {
                segments[^1].HasFrames = true;
            }
        }
    }

    private static void CheckHeader(LogReplay replay, LogIdentity identity, SegmentReader reader)
    {
        Protocol.NewerDataException.ThrowIfAbove(LogFormat.Version, replay.Header.Version, $"'{reader.File}' has log format");
        if (replay.Header.Identity != identity)
        {
            throw new ForeignLogException(
                $"'{reader.File}' belongs to member {replay.Header.Identity.Member} of cluster {replay.Header.Identity.ClusterId:x}, not "
                + $"to member {identity.Member} of cluster {identity.ClusterId:x}. Nothing was changed.");
        }
    }

    /// <summary>Returns the names, oldest first. A crash during the change of the suffix leaves both kinds.</summary>
    private static List<string> FindSegments(IDisk disk)
    {
        var names = disk.List().Where(static name => LogFormat.SegmentNumber(name) is not null).Order(StringComparer.Ordinal).ToList();
        if (names.Count == 0)
        {
            throw new CorruptLogException(disk.Describe(""), 0, "the log has no segments.");
        }

        var last = LogFormat.SegmentNumber(names[0])!.Value;
        foreach (var (previous, name) in names.Zip(names.Skip(1)))
        {
            if (LogFormat.SegmentNumber(name) == last)
            {
                throw new CorruptLogException(disk.Describe(name), 0, $"'{previous}' is the same segment, so two copies have been mixed.");
            }

            if (LogFormat.SegmentNumber(name) != ++last)
            {
                throw Missing(last, previous);
            }
        }

        return disk.List().Max(LogFormat.MarkedNumber) > last ? throw Missing(last + 1, names[^1]) : names;

        CorruptLogException Missing(ulong number, string previous) =>
            new(disk.Describe(LogFormat.SegmentName(number, Path.GetExtension(previous))), 0, "the segment is missing.");
    }

    private static ReadOnlySpan<byte> ReadFile(IDisk disk, string name, ref byte[] buffer)
    {
        using var file = disk.Open(name);
        var length = file.LengthBytes;
        if (length > Array.MaxLength)
        {
            throw new CorruptLogException(disk.Describe(name), 0, $"the segment has {length} bytes, which is more than the maximum.");
        }

        if (buffer.Length < length)
        {
            buffer = GC.AllocateUninitializedArray<byte>((int)length);
        }

        return buffer.AsSpan(0, file.Read(0, buffer.AsSpan(0, (int)length)));
    }

    /// <summary>Zeroes a segment from the given position onwards. A crash in between must not make it look truncated.</summary>
    private static void ClearFrom(IDiskFile file, long position, long segmentBytes)
    {
        file.Write(position, new byte[LogFormat.FrameHeaderBytes]);
        file.Sync();
        file.SetLength(position + LogFormat.FrameHeaderBytes);
        file.SetLength(Math.Max(position + LogFormat.FrameHeaderBytes, segmentBytes));
        file.Sync();
    }

    private static void DeleteUnusedFiles(IDisk disk)
    {
        foreach (var name in disk.List().Where(name => name is LogFormat.PreparedName or LogFormat.UnpreparedName))
        {
            disk.Delete(name);
        }
    }
}
