// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;

namespace Raft.Server.Calls.Wire;

/// <summary>The framing of a gRPC message: a compression flag, the length and the encoded message.</summary>
internal static class MessageFrame
{
    /// <summary>The size of the compression flag and the length, in bytes.</summary>
    public const int PrefixBytes = 5;

    /// <summary>The size of Kestrel's pooled buffers, in bytes.</summary>
    private const int BufferBytes = 4096;

    /// <summary>Returns the declared length of the message. The buffer must contain the whole prefix.</summary>
    public static long ReadLength(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    /// <summary>Whether the buffer contains exactly one uncompressed message.</summary>
    public static bool IsSingleUncompressed(in ReadOnlySequence<byte> buffer) =>
        buffer.Length >= PrefixBytes && buffer.FirstSpan is [0, ..] && ReadLength(buffer) == buffer.Length - PrefixBytes;

    /// <summary>Writes the prefix of an uncompressed message. The caller writes the message itself.</summary>
    public static void WritePrefix(PipeWriter writer, int bytes)
    {
        FormatPrefix(writer.GetSpan(PrefixBytes), bytes);
        writer.Advance(PrefixBytes);
    }

    /// <summary>Writes an uncompressed message without flushing it.</summary>
    /// <param name="bytes">The size of the encoded message.</param>
    public static void Write(PipeWriter writer, IMessage message, int bytes)
    {
        if (bytes > BufferBytes - PrefixBytes)
        {
            WritePrefix(writer, bytes);
            message.WriteTo(writer);
            return;
        }

        // Each call to Kestrel's writer acquires several locks, so write the whole frame at once.
        var frame = writer.GetSpan(PrefixBytes + bytes);
        FormatPrefix(frame, bytes);
        message.WriteTo(frame.Slice(PrefixBytes, bytes));
        writer.Advance(PrefixBytes + bytes);
    }

    /// <summary>Writes a piece of a message into one buffer, instead of many of Kestrel's small ones.</summary>
    public static void WriteWhole(PipeWriter writer, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(writer.GetSpan(bytes.Length));
        writer.Advance(bytes.Length);
    }

    /// <exception cref="RpcException">The client has left.</exception>
    public static async Task FlushAsync(PipeWriter writer)
    {
        if (await writer.FlushAsync() is { IsCompleted: true } or { IsCanceled: true })
        {
            throw RpcErrors.Canceled();
        }
    }

    public static void FormatPrefix(Span<byte> prefix, int bytes)
    {
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], bytes);
    }
}
