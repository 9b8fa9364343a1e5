// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using FrameType = Raft.Server.Tests.Fixtures.RawHttp2Client.FrameType;

namespace Raft.Server.Tests.Connections;

/// <summary>A call whose deadline passes ends cleanly, and harms no other call of its connection.</summary>
public sealed class ExpiredCallTests : IDisposable
{
    private readonly TlsFolder _tls = new();

    public void Dispose() => _tls.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_reset_of_a_call_that_was_never_sent_is_ignored(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(size: 1, isTls);
        using var client = await RawHttp2Client.ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls));

        // The later call has a lower ID, because the C core sends resets ahead of waiting headers.
        await client.SendAsync(FrameType.Reset, 0, stream: 3, new byte[] { 0, 0, 0, 8 });
        var stream = await client.RequestAsync("/etcdserverpb.KV/Range", [], RawHttp2Client.RangeMessage);

        Assert.Equal(FrameType.Data, (await client.ReadUntilAsync(stream, FrameType.Data, FrameType.Reset)).Type);
    }

    /// <summary>The client's window holds back the large event until the deadline has passed.</summary>
    [Fact]
    public async Task A_deadline_ends_a_watch_only_after_its_current_message()
    {
        const FrameType WindowUpdate = (FrameType)8;
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        await new KV.KVClient(cluster.GetChannel(cluster.Members[0]))
            .PutAsync(new() { Key = ByteString.CopyFromUtf8("x"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        using var client = await RawHttp2Client.ConnectAsync(cluster.Members[0].ClientUrl);
        byte[] fromStart = [0, 0, 0, 0, 7, 0x0a, 5, 0x0a, 1, (byte)'x', 0x18, 1];
        var large = await WatchAsync(fromStart, "3S"u8.ToArray());
        List<byte> received = [];
        while (received.Count < 60_000)
            received.AddRange((await client.ReadUntilAsync(large, FrameType.Data)).Payload);
        await client.SendAsync(WindowUpdate, 0, stream: 0, new byte[] { 0, 0x20, 0, 0 });

        // The end of a later watch shows that the deadline has passed.
        var later = await WatchAsync(RawHttp2Client.WatchMessage, "4S"u8.ToArray());
        await ReadHeadersAsync(later);
        await ReadHeadersAsync(later);
        await client.SendAsync(WindowUpdate, 0, large, new byte[] { 0, 0x20, 0, 0 });
        await ReadHeadersAsync(large);

        var created = 5 + received[4];
        Assert.Equal(1_000_000, WatchResponse.Parser.ParseFrom(received[(created + 5)..].ToArray()).Events[0].Kv.Value.Length);

        Task<int> WatchAsync(byte[] request, byte[] timeout) =>
            client.RequestAsync("/etcdserverpb.Watch/Watch", RawHttp2Client.Header("grpc-timeout", timeout), request, isLast: false);

        async Task ReadHeadersAsync(int stream)
        {
            while (await client.ReadAsync() is var frame && (frame!.Value.Type, frame.Value.Stream) != (FrameType.Headers, stream))
            {
                Assert.NotEqual((FrameType.Reset, large), (frame.Value.Type, frame.Value.Stream));
                received.AddRange(frame.Value is { Type: FrameType.Data } && frame.Value.Stream == large ? frame.Value.Payload : []);
            }
        }
    }
}
