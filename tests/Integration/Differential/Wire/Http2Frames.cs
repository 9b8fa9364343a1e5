// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;

namespace Raft.Differential.Tests.Wire;

/// <summary>
/// Builds the HTTP/2 frames (RFC 9113) of a gRPC call, so that tests can send headers and frame sequences that client libraries do not.
/// </summary>
internal static class Http2Frames
{
    private const int HeadBytes = 9;
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;
    private const byte Ack = 1;

    public static byte[] Preface => [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, []), .. Frame(Settings, Ack, 0, [])];

    /// <summary>Encodes a call with one request on the first stream.</summary>
    public static byte[] Call(string path, IMessage request, string authority, bool isComplete)
    {
        byte[] headers =
        [
            .. Header(":method", "POST"), .. Header(":scheme", "http"), .. Header(":path", path), .. Header(":authority", authority),
            .. Header("content-type", "application/grpc"), .. Header("te", "trailers"),
        ];
        var message = request.ToByteArray();
        return [.. Frame(Headers, EndHeaders, 1, headers), .. Frame(
            Data, isComplete ? EndStream : (byte)0, 1, [0, 0, 0, 0, (byte)message.Length, .. message])];
    }

    /// <summary>Describes the first frame that contains the result of the call, or returns null if none has arrived.</summary>
    /// <param name="received">All bytes received so far, one byte per character.</param>
    public static string? Outcome(string received)
    {
        for (var at = 0; at + HeadBytes <= received.Length; at += HeadBytes + (received[at] << 16) + (received[at + 1] << 8) + received[at + 2])
        {
            if (received[at + 8] != 1) continue;
            var (type, flags) = ((byte)received[at + 3], (byte)received[at + 4]);
            if (type == Data) return "a response";
            if (type == Reset) return "a reset of the stream";
            if (type == Headers && (flags & EndStream) != 0) return "a rejection";
        }

        return null;
    }

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

    /// <summary>Encodes a literal header without indexing or Huffman coding (RFC 7541, section 6.2.2).</summary>
    private static byte[] Header(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];
}
