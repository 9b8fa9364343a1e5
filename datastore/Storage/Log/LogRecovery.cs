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
        var numbers = FindSegments(disk);
        var replay = new LogReplay();
        var segments = new List<LogSegment>();
        FrameChain? chain = null;
        var (position, salt, hasTornFrame) = (0, 0u, false);
        byte[] buffer = [];
        foreach (var number in numbers)
        {
            var name = LogFormat.SegmentName(number);
            var segment = new LogSegment(number);
            segments.Add(segment);
            var content = ReadFile(disk, name, ref buffer);
            var reader = new SegmentReader(disk.Describe(name), content, isLast: number == numbers[^1]);
            ReadSegment(ref reader, ref chain, replay, segments, identity);
            (position, salt, hasTornFrame) = (reader.Position, reader.Salt, reader.HasTornFrame);
            segment.Bytes = position;
        }

        var lastName = LogFormat.SegmentName(numbers[^1]);
        RecoveredLog recovered;
        try
        {
            recovered = replay.Complete();
        }
        catch (InvalidDataException error)
        {
            throw new CorruptLogException(disk.Describe(LogFormat.SegmentName(numbers[0])), 0, error.Message);
        }

        var file = disk.Open(lastName);
        if (hasTornFrame)
        {
            ClearFrom(file, position, options.SegmentBytes);
        }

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

    private static List<ulong> FindSegments(IDisk disk)
    {
        var numbers = disk.List().Select(LogFormat.SegmentNumber).OfType<ulong>().Order().ToList();
        if (numbers.Count == 0)
        {
            throw new CorruptLogException(disk.Describe(""), 0, "the log has no segments.");
        }

        for (var i = 1; i < numbers.Count; i++)
        {
            if (numbers[i] != numbers[i - 1] + 1)
            {
                throw new CorruptLogException(
                    disk.Describe(LogFormat.SegmentName(numbers[i - 1] + 1)), 0, "the segment is missing.");
            }
        }

        return numbers;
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

    /// <summary>Zeroes a segment from the given position onwards.</summary>
    private static void ClearFrom(IDiskFile file, long position, long segmentBytes)
    {
        file.SetLength(position);
        file.SetLength(Math.Max(position, segmentBytes));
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
