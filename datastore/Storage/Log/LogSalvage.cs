// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Storage.Disk;

namespace Raft.Storage.Log;

/// <summary>
/// Reads the remains of a log, including its spare segments. Unlike <see cref="LogRecovery"/>, it skips damage and changes nothing. The
/// result may lack acknowledged entries, so it must never become the log of a member.
/// </summary>
/// <param name="applied">The last entry that the store contains.</param>
/// <param name="warn">Receives a sentence about each part of the log that cannot be used.</param>
public sealed class LogSalvage(IDisk disk, EntryId applied, Action<string> warn)
{
    /// <summary>More than the first frame of a segment needs.</summary>
    private const int HeadBytes = 4096;

    private readonly LogContinuation _continuation = new(applied);
    private FrameChain _chain;

    /// <summary>The entries that follow those of <see cref="ReadCommitted"/>. The log does not show whether they were committed.</summary>
    public IReadOnlyList<LogEntry> Uncommitted => _continuation.Uncommitted;

    /// <summary>Returns the consecutive committed entries after the store's last one. Enumerate the result once, to its end.</summary>
    /// <param name="isOwner">Whether the log of a member can belong to the store.</param>
    /// <exception cref="Protocol.NewerDataException">A segment has a newer format.</exception>
    public IEnumerable<LogEntry> ReadCommitted(Func<LogIdentity, bool> isOwner)
    {
        var last = applied.Index;
        foreach (var entry in FindSegments(isOwner).SelectMany(ReadSegment))
        {
            last = entry.Id.Index;
            yield return entry;
        }

        if (_continuation.Conflicts)
        {
            warn($"The log does not continue the store: it has another entry at index {last.Value}.");
        }
        else if (last.Value + (ulong)Uncommitted.Count is var end && end < _continuation.Commit.Value)
        {
            warn($"The log entries {end + 1} to {_continuation.Commit.Value} were committed, but cannot be recovered from this directory.");
        }
    }

    /// <summary>Returns the segments in the order of their frames, because the name of a spare segment lacks its number.</summary>
    private List<Segment> FindSegments(Func<LogIdentity, bool> isOwner)
    {
        var names = Try(disk.Describe(""), disk.List) ?? [];
        if (names.Max(LogFormat.SegmentNumber) is not { } newest)
        {
            warn($"The log in '{disk.Describe("")}' is missing.");
        }
        else if (newest < names.Max(LogFormat.MarkedNumber))
        {
            warn($"The last segment of the log in '{disk.Describe("")}' is missing.");
        }

        var logs = names.Where(name => LogFormat.SegmentNumber(name) is not null || LogFormat.ParseSpareName(name)?.Last >= applied.Index)
            .Select(name => Try(disk.Describe(name), () => ReadHead(name))).OfType<Segment>()
            .GroupBy(static segment => segment.Owner).ToList();
        var own = logs.Where(log => isOwner(log.Key)).ToList() is [var only] ? only : null;
        foreach (var log in logs.Where(log => log != own))
        {
            warn($"Skipped the log of member {log.Key.Member.Value:x} of cluster {log.Key.ClusterId:x}, such as "
                + $"'{disk.Describe(log.First().Name)}': it may not belong to this store.");
        }

        return own is null ? [] : [.. own.DistinctBy(static segment => segment.FirstFrame).OrderBy(static segment => segment.FirstFrame)];
    }

    private Segment ReadHead(string name)
    {
        var head = ReadFile(name, HeadBytes).Span;
        if (ReadFrame(head, salt: 0) is not { } frame)
        {
            throw new InvalidDataException("Its first frame is damaged.");
        }

        var replay = new LogReplay();
        replay.Read(head.Slice(LogFormat.FrameHeaderBytes, (int)frame.BodyBytes), frame.Records, [new(number: 0)]);
        Protocol.NewerDataException.ThrowIfAbove(LogFormat.Version, replay.Header.Version, $"'{disk.Describe(name)}' has log format");
        return new(name, replay.Header.Identity, replay.Header.Salt, frame.Number);
    }

    private List<LogEntry> ReadSegment(Segment segment)
    {
        var committed = new List<LogEntry>();
        _ = Try(disk.Describe(segment.Name), () => ReadFrames(segment, committed));
        return committed;
    }

    private List<LogEntry> ReadFrames(Segment segment, List<LogEntry> committed)
    {
        var content = ReadFile(segment.Name, Array.MaxLength).Span;
        int? damage = null;
        for (var position = 0; position < content.Length;)
        {
            var rest = content[position..];
            if (ReadFrame(rest, position == 0 ? 0 : segment.Salt) is not { } frame || frame.Number <= _chain.Number)
            {
                // The salt keeps a value from being mistaken for the next frame.
                var zeros = rest.IndexOfAnyExcept((byte)0);
                damage ??= zeros < 0 ? null : position;
                position += zeros < 0 ? rest.Length : Math.Max(1, zeros / LogFormat.Alignment) * LogFormat.Alignment;
                continue;
            }

            if (_chain != new FrameChain(frame.Number - 1, frame.Previous))
            {
                _continuation.Break();
            }

            _continuation.Read(rest.Slice(LogFormat.FrameHeaderBytes, (int)frame.BodyBytes));
            committed.AddRange(_continuation.TakeCommitted());
            _chain = new(frame.Number, frame.Checksum);
            position += (int)LogFormat.FrameBytes(frame.BodyBytes);
        }

        if (damage is not null)
        {
            warn($"'{disk.Describe(segment.Name)}' has a damaged or incomplete frame at byte {damage}.");
        }

        return committed;
    }

    /// <summary>Returns the header of the frame at the start of the bytes. Returns null unless that frame is intact.</summary>
    private static FrameHeader? ReadFrame(ReadOnlySpan<byte> bytes, uint salt) =>
        bytes.Length >= LogFormat.FrameHeaderBytes && FrameHeader.Read(bytes) is { Magic: LogFormat.Magic } header
        && header.HeaderChecksum == LogFormat.HeaderChecksum(salt, bytes)
        && LogFormat.FrameBytes(header.BodyBytes) is var length && length <= bytes.Length
        && header.Checksum == LogFormat.Checksum(salt, bytes[..(int)length])
            ? header
            : null;

    private ReadOnlyMemory<byte> ReadFile(string name, int bytesMax)
    {
        using var file = disk.Open(name);
        var content = GC.AllocateUninitializedArray<byte>((int)Math.Min(file.LengthBytes, bytesMax));
        return content.AsMemory(0, file.Read(0, content));
    }

    private T? Try<T>(string path, Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            warn($"Skipped '{path}': {error.Message}");
            return null;
        }
    }

    private sealed record Segment(string Name, LogIdentity Owner, uint Salt, ulong FirstFrame);
}
