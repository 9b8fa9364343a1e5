// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using System.Text;
using static Raft.Server.Tests.Fixtures.RawHttp2Client;

namespace Raft.Server.Tests.Connections;

/// <summary>
/// Verifies that the server ignores the :authority and Host headers, as etcd does. Many clients send values that are not host names.
/// </summary>
public sealed class AuthorityTests : IDisposable
{
    private const string RangeMethod = "/etcdserverpb.KV/Range";

    private static readonly string[] Values =
    [
        "127.0.0.1:2379,127.0.0.1:22379", "127.0.0.1:2379%2C127.0.0.1:22379", "", "a b", " ", ":", ":2379", "a:b", "a:b:1",
        "/tmp/etcd.sock", "%2Ftmp%2Fetcd.sock",
        "http://127.0.0.1:2379", "etcd-endpoints://0xc000/127.0.0.1:2379", "#initially=[127.0.0.1:2379]", "[::1", "[::1]x", "[::]",
        "[::1]:2379", "[fe80::1%25eth0]:2379",
        "user@host", "\u00ff\u0080", "ü.example", "\"*'", "a\tb", "localhost:2379", "a.example", "host:", "[]", "[", "]", "a]:1",
        new('x', 20_000),
    ];

    private readonly TlsFolder _tls = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _tls.Dispose();

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Accepts_any_authority_header(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(1, isTls);
        using var client = await ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls));
        foreach (var value in Values)
        {
            var bytes = Encoding.Latin1.GetBytes(value);
            await AssertServedAsync(client, value, IndexedAuthority(bytes));
            if (bytes.Length < 4000)
            {
                await AssertServedAsync(client, $"{value} from the dynamic table", [0xbe]);
            }

            await AssertServedAsync(client, $"{value} in several frames", Header(":authority", bytes), frameBytesMax: 7);
            await AssertServedAsync(client, $"{value} as the host", Header("host", bytes));
        }

        // "a/b,c" in Huffman coding (RFC 7541, appendix B), padded with 1 bits.
        await AssertServedAsync(client, "a compressed value", Header(":authority", [0x1b, 0x11, 0xfd, 0x13], isHuffman: true));
        await AssertServedAsync(client, "no authority", []);
    }

    [Fact]
    public async Task Accepts_any_host_header_over_http_1()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        foreach (var value in Values)
        {
            using var client = new TcpClient("127.0.0.1", new Uri(cluster.Members[0].ClientUrl).Port);
            await client.GetStream().WriteAsync(
                Encoding.Latin1.GetBytes($"GET /version HTTP/1.1\r\nHost: {value}\r\nConnection: close\r\n\r\n"), Stop);

            using var reader = new StreamReader(client.GetStream());
            Assert.Equal((value, "HTTP/1.1 200 OK"), (value, await reader.ReadLineAsync(Stop)));
        }
    }

    private static async Task AssertServedAsync(RawHttp2Client client, string description, byte[] header, int frameBytesMax = 16 * 1024)
    {
        var stream = await client.RequestAsync(RangeMethod, header, RangeMessage, frameBytesMax);

        Assert.Equal(
            (description, FrameType.Data), (description, (await client.ReadUntilAsync(stream, FrameType.Data, FrameType.Reset)).Type));
    }
}
