// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

/// <summary>A connection on which a test controls every byte sent.</summary>
internal sealed class RawConnection(TcpClient client) : IDisposable
{
    private readonly NetworkStream _stream = client.GetStream();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static async Task<RawConnection> OpenAsync(TestPeer member)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync("127.0.0.1", member.Port, Stop);
        return new(client);
    }

    /// <summary>Connects as member 1111 and completes the handshake.</summary>
    public static async Task<RawConnection> OpenAcceptedAsync(TestPeer member)
    {
        var connection = await OpenAsync(member);
        await connection.SendAsync([.. PeerConnection.Preface, .. Frame(Hello(member))]);
        Assert.Equal(member.Id.Value, (await connection.ReadAsync(PeerReply.Parser))!.MemberId);
        return connection;
    }

    public static PeerFrame Hello(TestPeer to) =>
        new() { ClusterId = 7, From = One.Value, To = to.Id.Value, Versions = PeerVersions.Own(to.Options) };

    public static byte[] Frame(IMessage? message)
    {
        var bytes = message?.ToByteArray() ?? [];
        var frame = new byte[sizeof(uint) + bytes.Length];
        BinaryPrimitives.WriteUInt32BigEndian(frame, (uint)bytes.Length);
        bytes.CopyTo(frame, sizeof(uint));
        return frame;
    }

    public async Task SendAsync(params byte[] bytes) => await _stream.WriteAsync(bytes, Stop);

    public Task SendAsync(PeerFrame frame) => SendAsync(Frame(frame));

    /// <summary>Shuts down the sending side of the connection.</summary>
    public void EndSending() => client.Client.Shutdown(SocketShutdown.Send);

    public async Task<byte[]> ReadBytesAsync(int count)
    {
        var bytes = new byte[count];
        await _stream.ReadExactlyAsync(bytes, Stop);
        return bytes;
    }

    /// <summary>Reads the next frame that is not empty. Returns null if the connection was closed.</summary>
    public async Task<T?> ReadAsync<T>(MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        while (await ReadFrameAsync() is { } bytes)
        {
            if (bytes.Length > 0)
            {
                return parser.ParseFrom(bytes);
            }
        }

        return null;
    }

    /// <summary>Reads the next frame. Returns null if the connection was closed.</summary>
    public async Task<byte[]?> ReadFrameAsync()
    {
        try
        {
            return await ReadBytesAsync((int)BinaryPrimitives.ReadUInt32BigEndian(await ReadBytesAsync(sizeof(uint))));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => client.Dispose();
}
