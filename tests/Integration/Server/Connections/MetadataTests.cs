// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Connections;
using static Raft.Server.Tests.Fixtures.RawHttp2Client;

namespace Raft.Server.Tests.Connections;

/// <summary>
/// Verifies that the server accepts large metadata, as etcd does. If the metadata exceeds the limits, the server rejects the request but
/// keeps the connection open.
/// </summary>
public sealed class MetadataTests(EmptyCluster empty)
{
    private const string RangeMethod = "/etcdserverpb.KV/Range";

    /// <summary>The HPACK encoding of <c>:status: 200</c> (RFC 7541, appendix A).</summary>
    private const byte Status200 = 0x88;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 1_000_000)]
    [InlineData(20, 50_000)]
    [InlineData(900, 10)]
    public async Task Accepts_large_metadata(int count, int valueBytes)
    {
        var cluster = await empty.GetAsync();
        var metadata = new Metadata();
        for (var index = 0; index < count; index++)
        {
            metadata.Add($"name-{index}", new string('x', valueBytes));
        }

        var response = await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8("x") }, metadata, cancellationToken: Stop);

        Assert.Equal(0, response.Count);
    }

    [Fact]
    public async Task Rejects_oversized_metadata_without_closing_the_connection()
    {
        var cluster = await empty.GetAsync();
        using var client = await ConnectAsync(cluster.Members[0].ClientUrl);
        var half = new byte[ConnectionSetup.MetadataBytesMax / 2 + 1];
        half.AsSpan().Fill((byte)'x');
        byte[][] excessive =
        [
            [.. Header("a", half), .. Header("b", half)],
            [.. Enumerable.Range(0, ConnectionSetup.MetadataCountMax + 1).SelectMany(index => Header($"a{index}", "x"u8))],
            [.. Enumerable.Range(0, 1_500).SelectMany(_ => Header("repeated", "x"u8))], // takes quadratic time, so the limit must stay low
        ];
        foreach (var headers in excessive)
        {
            var rejected = await client.RequestAsync(RangeMethod, headers, RangeMessage);
            var (type, payload) = await client.ReadUntilAsync(rejected, FrameType.Headers, FrameType.Reset);
            Assert.Equal(FrameType.Headers, type);
            Assert.NotEqual(Status200, payload[0]);

            var served = await client.RequestAsync(RangeMethod, [], RangeMessage);
            Assert.Equal(FrameType.Data, (await client.ReadUntilAsync(served, FrameType.Data, FrameType.Reset)).Type);
        }
    }

    [Fact]
    public async Task The_first_of_several_tokens_counts()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=4");
        var auth = new Auth.AuthClient(cluster.GetChannel(cluster.Members[0]));
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        var login = await auth.AuthenticateAsync(new() { Name = "root", Password = "secret" });
        var valid = Header("token", Encoding.ASCII.GetBytes(login.Token));
        var invalid = Header("token", "other"u8);
        using var client = await ConnectAsync(cluster.Members[0].ClientUrl);

        Assert.True(await IsServedAsync([.. valid, .. valid]));
        Assert.True(await IsServedAsync([.. valid, .. invalid]));
        Assert.False(await IsServedAsync([.. invalid, .. valid]));

        async Task<bool> IsServedAsync(byte[] headers)
        {
            var stream = await client.RequestAsync(RangeMethod, headers, RangeMessage);
            var (_, payload) = await client.ReadUntilAsync(stream, FrameType.Headers);
            return payload.AsSpan().IndexOf("invalid auth token"u8) < 0;
        }
    }

    [Fact]
    public async Task Accepts_every_byte_that_http_permits_in_a_value()
    {
        var cluster = await empty.GetAsync();
        using var client = await ConnectAsync(cluster.Members[0].ClientUrl);
        byte[] value =
            [(byte)'\t', .. Enumerable.Range(0x20, 0xe0).Where(letter => letter != 0x7f).Select(letter => (byte)letter), (byte)'x'];

        var stream = await client.RequestAsync(RangeMethod, Header("name", value), RangeMessage);

        Assert.Equal(FrameType.Data, (await client.ReadUntilAsync(stream, FrameType.Data, FrameType.Reset)).Type);
    }
}
