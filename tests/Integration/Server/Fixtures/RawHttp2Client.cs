// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tests.Fixtures;

/// <summary>
/// An HTTP/2 client that sends exactly the given bytes and observes how the connection is closed. It uses one stream at a time.
/// </summary>
internal sealed class RawHttp2Client : IDisposable
{
    /// <summary>A range request for one key that does not exist.</summary>
    public static readonly byte[] RangeMessage = [0, 0, 0, 0, 3, 0x0a, 1, (byte)'x'];

    /// <summary>A request that creates a watcher on one key.</summary>
    public static readonly byte[] WatchMessage = [0, 0, 0, 0, 5, 0x0a, 3, 0x0a, 1, (byte)'x'];

    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly byte _scheme;
    private int _lastStream = -1;

    private RawHttp2Client(Socket socket, Stream stream)
    {
        (_socket, _stream) = (socket, stream);
        _scheme = (byte)(stream is SslStream ? 0x87 : 0x86); // static table: ":scheme: https" and ":scheme: http"
    }

    public enum FrameType
    {
        Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
    }

    public Socket Socket => _socket;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <param name="authority">The CA that issued the server certificate, if the server uses TLS.</param>
    /// <param name="preface">The bytes to send first, if the connection is not for HTTP/2.</param>
    public static async Task<RawHttp2Client> ConnectAsync(string url, X509Certificate2? authority = null, byte[]? preface = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", new Uri(url).Port, Stop);
        Stream stream = new NetworkStream(socket);
        if (authority is not null)
        {
            var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            trust.CustomTrustStore.Add(authority);
            var tls = new SslStream(stream);
            await tls.AuthenticateAsClientAsync(
                new() { TargetHost = "localhost", ApplicationProtocols = [SslApplicationProtocol.Http2], CertificateChainPolicy = trust },
                Stop);
            stream = tls;
        }

        var client = new RawHttp2Client(socket, stream);
        await stream.WriteAsync(preface ?? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray(), Stop);
        if (preface is null)
        {
            await client.SendAsync(FrameType.Settings, 0, 0, ReadOnlyMemory<byte>.Empty);
        }

        return client;
    }

    /// <summary>Encodes a literal header without indexing (RFC 7541).</summary>
    /// <param name="value">The value, already compressed if <paramref name="isHuffman"/> is set.</param>
    /// <param name="isHuffman">Whether the value is Huffman-coded.</param>
    public static byte[] Header(string name, ReadOnlySpan<byte> value, bool isHuffman = false) =>
        [0x00, .. Text(System.Text.Encoding.ASCII.GetBytes(name), false), .. Text(value, isHuffman)];

    /// <summary>Encodes an :authority header that is added to the dynamic table at index 62.</summary>
    public static byte[] IndexedAuthority(ReadOnlySpan<byte> value) => [0x41, .. Text(value, false)];

    /// <summary>Sends a gRPC request with additional headers, optionally split into small frames.</summary>
    public async Task<int> RequestAsync(string path, byte[] further, byte[] message, int frameBytesMax = 16 * 1024, bool isLast = true)
    {
        _lastStream += 2;
        byte[] headers =
        [
            0x83, _scheme, // ":method: POST"
            .. further.Length > 0 && IsPseudoHeader(further) ? further : [],
            .. Header(":path", System.Text.Encoding.ASCII.GetBytes(path)),
            .. Header("content-type", "application/grpc"u8), .. Header("te", "trailers"u8),
            .. further.Length > 0 && !IsPseudoHeader(further) ? further : [],
        ];
        for (var start = 0; start < headers.Length; start += frameBytesMax)
        {
            var part = headers.AsMemory(start, Math.Min(frameBytesMax, headers.Length - start));
            var type = start == 0 ? FrameType.Headers : (FrameType)9;
            await SendAsync(type, start + part.Length == headers.Length ? 4 : 0, _lastStream, part);
        }

        await SendAsync(FrameType.Data, isLast ? 1 : 0, _lastStream, message);
        return _lastStream;
    }

    public async Task SendAsync(FrameType type, int flags, int stream, ReadOnlyMemory<byte> payload) =>
        await _stream.WriteAsync(Frame(type, flags, stream, payload), Stop);

    /// <summary>
    /// Reads the next frame, or returns null if the server has closed the connection. A reset connection throws an
    /// <see cref="IOException"/>.
    /// </summary>
    public async Task<(FrameType Type, int Stream, byte[] Payload)?> ReadAsync()
    {
        var head = new byte[9];
        if (await _stream.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, Stop) < head.Length)
        {
            return null;
        }

        var payload = new byte[BinaryPrimitives.ReadInt32BigEndian(head) >> 8 & 0xffffff];
        await _stream.ReadExactlyAsync(payload, Stop);
        return ((FrameType)head[3], BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)), payload);
    }

    /// <summary>Reads until a frame of one of the given types arrives on the stream, and returns that frame.</summary>
    public async Task<(FrameType Type, byte[] Payload)> ReadUntilAsync(int stream, params FrameType[] types)
    {
        while (await ReadAsync() is { } frame)
        {
            if (frame.Type == FrameType.GoAway || (frame.Stream == stream && types.Contains(frame.Type)))
            {
                return (frame.Type, frame.Payload);
            }
        }

        throw new EndOfStreamException("the server closed the connection");
    }

    /// <summary>Reads until the stream gets a message or is reset, even if the server announces the end of the connection.</summary>
    public async Task<(FrameType Type, byte[] Payload)> ReadResponseAsync(int stream)
    {
        while (true)
        {
            var frame = await ReadUntilAsync(stream, FrameType.Data, FrameType.Reset);
            if (frame.Type != FrameType.GoAway)
                return frame;
        }
    }

    /// <summary>Closes this side of the connection gracefully. With TLS, sends close_notify first.</summary>
    public async Task CloseSideAsync()
    {
        if (_stream is SslStream tls)
        {
            await tls.ShutdownAsync();
        }

        CloseSocketSide();
    }

    public void CloseSocketSide() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>Sends pings until the server closes its side.</summary>
    public Task SendPingsToEndAsync() => SendToEndAsync(Frame(FrameType.Ping, 0, 0, new byte[8]));

    /// <summary>Sends the same bytes repeatedly until the server closes its side.</summary>
    public async Task SendToEndAsync(byte[] bytes)
    {
        var reading = ReadToEndAsync();
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (!reading.IsCompleted && await pause.WaitForNextTickAsync(Stop))
        {
            await _stream.WriteAsync(bytes, Stop);
        }

        await reading;
    }

    /// <summary>Reads until the server closes its side. A reset connection throws a <see cref="SocketException"/>.</summary>
    public async Task ReadToEndAsync()
    {
        var buffer = new byte[64 * 1024];
        while (await _socket.ReceiveAsync(buffer, Stop) > 0)
        {
        }
    }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }

    private static byte[] Frame(FrameType type, int flags, int stream, ReadOnlyMemory<byte> payload)
    {
        var frame = new byte[9 + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, (payload.Length << 8) | (int)type);
        frame[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsMemory(9));
        return frame;
    }

    private static bool IsPseudoHeader(byte[] header) => header[0] is 0x41 or 0xbe || header[2] == ':';

    private static byte[] Text(ReadOnlySpan<byte> value, bool isHuffman)
    {
        var flag = isHuffman ? 0x80 : 0;
        if (value.Length < 127)
        {
            return [(byte)(flag | value.Length), .. value];
        }

        var bytes = new List<byte> { (byte)(flag | 127) };
        var rest = value.Length - 127;
        for (; rest >= 128; rest >>= 7)
        {
            bytes.Add((byte)(rest & 127 | 128));
        }

        return [.. bytes, (byte)rest, .. value];
    }
}
