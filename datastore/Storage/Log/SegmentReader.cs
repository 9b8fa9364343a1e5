// SPDX-License-Identifier: Apache-2.0

namespace Raft.Storage.Log;

/// <summary>
/// Identifies the last frame in the log. The next frame refers to it, so that recovery can detect a missing frame or a frame from another
/// log.
/// </summary>
internal readonly record struct FrameChain(ulong Number, uint Checksum);

/// <summary>
/// Reads the frames of one segment and verifies them. A crash can tear only the last frame of the last segment, because the next frame is
/// written only after the previous one has been synced. Any other invalid frame indicates corruption.
/// </summary>
/// <param name="file">The segment path, used in error messages.</param>
/// <param name="content">The complete segment.</param>
/// <param name="isLast">Whether this is the last segment in the log.</param>
internal ref struct SegmentReader(string file, ReadOnlySpan<byte> content, bool isLast)
{
    /// <summary>The sector size, which is the unit that a disk writes atomically.</summary>
    private const int SectorBytes = 512;

    private readonly ReadOnlySpan<byte> _content = content;

    /// <summary>The segment path, used in error messages.</summary>
    public readonly string File => file;

    /// <summary>Offset of the next frame. After the last read, this is the end of the valid frames.</summary>
    public int Position { get; private set; }

    /// <summary>The checksum salt for subsequent frames.</summary>
    public uint Salt { get; set; }

    /// <summary>Whether the valid frames are followed by a torn frame, which must be removed.</summary>
    public bool HasTornFrame { get; private set; }

    /// <summary>After the last read: whether the file ends within a frame, or directly after one.</summary>
    public readonly bool LacksZeroTail => _content[Position..] is var rest && (rest.Length < LogFormat.FrameHeaderBytes
        ? rest.IsEmpty || rest.ContainsAnyExcept((byte)0)
        : HasValidHeader(rest) && LogFormat.FrameBytes(FrameHeader.Read(rest).BodyBytes) >= rest.Length);

    /// <summary>Reads the next frame. Returns false at the end of the valid frames.</summary>
    /// <param name="chain">The previous frame, or null if it is unknown. Receives the frame that was read.</param>
    /// <param name="header">Receives the header.</param>
    /// <param name="body">Receives the records.</param>
    /// <exception cref="CorruptLogException">The segment is damaged.</exception>
    public bool TryRead(ref FrameChain? chain, out FrameHeader header, out ReadOnlySpan<byte> body)
    {
        body = default;
        header = default;
        var rest = _content[Position..];
        if (rest.Length < LogFormat.FrameHeaderBytes || !HasValidHeader(rest))
        {
            if (rest.IndexOfAnyExcept((byte)0) < 0)
            {
                return false;
            }

            if (rest.Length >= LogFormat.FrameHeaderBytes && HasFlippedHeaderBit(rest))
            {
                throw Corrupt("a frame is complete, but one bit of its header is wrong.");
            }

            AcceptTornFrame(chain?.Number ?? 0, "a frame header is invalid.");
            return false;
        }

        header = FrameHeader.Read(rest);
        if (chain is { } previous && (header.Number != previous.Number + 1 || header.Previous != previous.Checksum))
        {
            throw Corrupt($"frame {header.Number} does not continue frame {previous.Number}.");
        }

        var frameBytes = LogFormat.FrameBytes(header.BodyBytes);
        if (frameBytes > rest.Length || LogFormat.Checksum(Salt, rest[..(int)frameBytes]) != header.Checksum)
        {
            if (frameBytes <= rest.Length && IsComplete(rest[..(int)frameBytes], Position))
            {
                throw Corrupt($"frame {header.Number} is complete, but its checksum is wrong.");
            }

            AcceptTornFrame(header.Number, $"frame {header.Number} is incomplete.");
            return false;
        }

        body = rest.Slice(LogFormat.FrameHeaderBytes, (int)header.BodyBytes);
        chain = new(header.Number, header.Checksum);
        Position += (int)frameBytes;
        return true;
    }

    /// <summary>Creates the exception for damage at the current position.</summary>
    public readonly CorruptLogException Corrupt(string finding) => new(file, Position, finding);

    /// <summary>Treats an invalid frame as torn by a crash. Throws if there is evidence that the frame was already durable.</summary>
    private void AcceptTornFrame(ulong number, string finding)
    {
        if (Position == 0)
        {
            throw Corrupt($"{finding} It is the first frame of the segment, which is durable before the segment gets its name.");
        }

        if (!isLast)
        {
            throw Corrupt($"{finding} It was durable, because later segments exist.");
        }

        var last = _content.Length - LogFormat.FrameHeaderBytes;
        for (var offset = Position + LogFormat.Alignment; offset <= last; offset += LogFormat.Alignment)
        {
            var later = _content[offset..];
            if (HasValidHeader(later) && FrameHeader.Read(later).Number > number)
            {
                throw Corrupt($"{finding} It was durable, because a later frame exists at byte {offset}.");
            }
        }

        HasTornFrame = true;
    }

    /// <summary>
    /// Whether flipping a single bit in an invalid header yields a complete frame, which indicates corruption rather than a torn write.
    /// </summary>
    private readonly bool HasFlippedHeaderBit(ReadOnlySpan<byte> rest)
    {
        var header = new byte[LogFormat.FrameHeaderBytes];
        for (var bit = 0; bit < header.Length * 8; bit++)
        {
            rest[..header.Length].CopyTo(header);
            header[bit / 8] ^= (byte)(1 << (bit % 8));
            if (HasValidHeader(header))
            {
                var frameBytes = LogFormat.FrameBytes(FrameHeader.Read(header).BodyBytes);
                return frameBytes <= rest.Length && IsComplete(rest[..(int)frameBytes], Position);
            }
        }

        return false;
    }

    private readonly bool HasValidHeader(ReadOnlySpan<byte> frame)
    {
        var header = FrameHeader.Read(frame);
        return header.Magic == LogFormat.Magic && header.HeaderChecksum == LogFormat.HeaderChecksum(Salt, frame);
    }

    /// <summary>
    /// Whether all sectors of the frame reached the disk, in which case a checksum mismatch indicates corruption. Segments start out
    /// zero-filled, so an all-zero sector or a missing end mark indicates a torn write. A frame that legitimately contains an all-zero
    /// sector is also treated as torn.
    /// </summary>
    private static bool IsComplete(ReadOnlySpan<byte> frame, int position)
    {
        // Treat an end mark with a single flipped bit as present, so that the damage is not mistaken for a torn write.
        if (int.PopCount(frame[^1] ^ LogFormat.EndMark) > 1)
        {
            return false;
        }

        for (var start = 0; start < frame.Length;)
        {
            var end = Math.Min(frame.Length, ((position + start) / SectorBytes * SectorBytes) + SectorBytes - position);
            if (frame[start..end].IndexOfAnyExcept((byte)0) < 0)
            {
                return false;
            }

            start = end;
        }

        return true;
    }
}
