// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Raft.Metrics;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Raft.Transport.Connections;
using Raft.Transport.Messages;
using static Raft.Transport.Tests.TestMessages;
using Reason = Raft.Protocol.V1.Rejection.Types.Reason;

namespace Raft.Transport.Tests;

/// <summary>Tests the connection handshake, framing and keepalive, including with peers that violate the protocol.</summary>
public sealed class ConnectionTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reads_frames_that_arrive_one_byte_at_a_time()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        byte[] data =
        [
            .. PeerConnection.Preface, .. RawConnection.Frame(RawConnection.Hello(two)), .. RawConnection.Frame(null), .. Heartbeats(5, 6),
        ];
        foreach (var part in data)
        {
            await connection.SendAsync(part);
        }

        Assert.Equal(5UL, (await two.Inbox.NextAsync()).Context);
        Assert.Equal(6UL, (await two.Inbox.NextAsync()).Context);
    }

    [Fact]
    public async Task Serves_more_connections_than_it_has_dedicated_threads()
    {
        // Use a long keepalive timeout. Otherwise, on a slow machine, the member would close idle connections before the test has opened
        // them all.
        await using var two = await TestPeer.StartAsync(Options(Two) with { KeepAliveTimeout = TimeSpan.FromMinutes(10) });
        List<RawConnection> connections = [];
        for (ulong context = 1; context <= 80; context++)
        {
            connections.Add(await RawConnection.OpenAcceptedAsync(two));
            await connections[^1].SendAsync(Heartbeats(context));
            Assert.Equal(context, (await two.Inbox.NextAsync()).Context);
        }

        await connections[0].SendAsync(Heartbeats(81));
        Assert.Equal(81UL, (await two.Inbox.NextAsync()).Context);
        connections.ForEach(static connection => connection.Dispose());
    }

    [Theory]
    [InlineData("")]
    [InlineData("RAF")]
    [InlineData("RAFT/1\r\n")]
    [InlineData("RAFT/1\r\n\0\0")]
    public async Task Closes_a_connection_whose_handshake_times_out(string sent)
    {
        await using var two = await TestPeer.StartAsync(Options(Two), handshakeTimeout: TimeSpan.FromMilliseconds(50));
        using var connection = await RawConnection.OpenAsync(two);
        await connection.SendAsync(Encoding.ASCII.GetBytes(sent));
        Assert.Null(await connection.ReadAsync(PeerReply.Parser));
    }

    [Fact]
    public async Task Rejects_an_unknown_protocol_version()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        await connection.SendAsync([.. "RAFT/9\r\n"u8, .. RawConnection.Frame(RawConnection.Hello(two)), .. Heartbeats(1)]);
        var rejection = (await connection.ReadAsync(PeerReply.Parser))!.Rejection;
        Assert.Equal("this member supports RAFT/1, not RAFT/9", rejection.Message);
        Assert.Equal(Reason.UnsupportedVersion, rejection.Reason);
        await two.Log.UntilContainsAsync("not RAFT/9");
        Assert.Equal(0, two.Inbox.MessageCount);
    }

    [Fact]
    public async Task Rejects_an_oversized_frame_based_on_its_length_prefix()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        await connection.SendAsync(0x80, 0, 0, 0);
        var rejection = (await connection.ReadAsync(PeerReply.Parser))!.Rejection;
        Assert.Contains("a frame has 2147483648 bytes", rejection.Message, StringComparison.Ordinal);
        await two.Log.UntilContainsAsync("Rejected peer 1111: a frame has 2147483648 bytes");
        await AssertServesAsync(two);
    }

    [Fact]
    public async Task Limits_the_first_frame_of_an_unidentified_peer_to_4_KiB()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        await connection.SendAsync([.. PeerConnection.Preface, 0, 0, 0x20, 0]);
        await two.Log.UntilContainsAsync("a frame has 8192 bytes, but at most 4096 are allowed");
        await AssertServesAsync(two);
    }

    [Fact]
    public async Task Delivers_the_complete_frames_when_a_connection_closes_mid_frame()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        await connection.SendAsync(Heartbeats(1, 2)[..^1]);
        connection.EndSending();
        await two.Log.UntilContainsAsync("Rejected peer 1111: the connection was closed in the middle of a frame");
        Assert.Equal(1UL, (await two.Inbox.NextAsync()).Context);
        Assert.Equal(0, two.Inbox.MessageCount);
        await AssertServesAsync(two);
    }

    [Fact]
    public async Task Closes_the_connection_after_a_frame_that_is_not_a_protobuf_message()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        await connection.SendAsync([0, 0, 0, 3, 0xFF, 0xFF, 0xFF, .. Heartbeats(1)]);
        Assert.Equal(Reason.InvalidData, (await connection.ReadAsync(PeerReply.Parser))!.Rejection.Reason);
        await two.Log.UntilContainsAsync("Rejected peer 1111");
        Assert.Equal(0, two.Inbox.MessageCount);
        await AssertServesAsync(two);
    }

    [Fact]
    public async Task Logs_the_address_of_an_unidentified_peer_that_sends_invalid_data()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        await connection.SendAsync([.. PeerConnection.Preface, 0, 0, 0, 1, 0xFF]);
        await two.Log.UntilContainsAsync("Rejected a connection from 127.0.0.1:");
    }

    [Fact]
    public async Task Closes_a_silent_connection_after_the_keepalive_timeout()
    {
        await using var two = await TestPeer.StartAsync(WithKeepAlive(Options(Two), timeout: TimeSpan.FromMilliseconds(40)));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        Assert.Null(await connection.ReadAsync(PeerReply.Parser));
    }

    [Fact]
    public async Task Sends_keepalive_frames_on_an_idle_connection()
    {
        await using var two = await TestPeer.StartAsync(WithKeepAlive(Options(Two), timeout: TimeSpan.FromMinutes(1)));
        using var connection = await RawConnection.OpenAcceptedAsync(two);
        for (var count = 0; count < 5; count++)
        {
            Assert.Empty((await connection.ReadFrameAsync())!);
        }

        await connection.SendAsync(Heartbeats(1));
        Assert.Equal(1UL, (await two.Inbox.NextAsync()).Context);
    }

    [Fact]
    public async Task Closes_the_connection_to_a_member_that_stops_responding_and_reports_an_ambiguous_error()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var one = await TestPeer.StartAsync(WithKeepAlive(Options(One), timeout: TimeSpan.FromMilliseconds(220)));
        var accepted = new List<RawConnection>();
        one.SetPeers((Two, [$"http://{listener.LocalEndpoint}"]));
        var request = one.Transport.ForwardAsync(Two, new(), Stop);
        while (!request.IsCompleted)
        {
            var accepting = listener.AcceptTcpClientAsync(Stop).AsTask();
            if (await Task.WhenAny(accepting, request) == accepting)
            {
                var connection = new RawConnection(await accepting);
                accepted.Add(connection);
                Assert.Equal(PeerConnection.Preface.ToArray(), await connection.ReadBytesAsync(PeerConnection.Preface.Length));
                Assert.Equal(Two.Value, (await connection.ReadAsync(PeerFrame.Parser))!.To);
                var versions = PeerVersions.Own(Options(Two));
                var reply = new PeerReply { ClusterId = 7, MemberId = Two.Value, DirectoryId = 2, Versions = versions };
                await connection.SendAsync(RawConnection.Frame(reply));
            }
        }

        var error = await Assert.ThrowsAsync<ForwardingException>(() => request);
        Assert.Contains("received nothing for 0.22 s", error.Message, StringComparison.Ordinal);
        Assert.False(error.IsDefiniteError);
        await one.Log.UntilContainsAsync("received nothing for 0.22 s");
        accepted.ForEach(static connection => connection.Dispose());
    }

    /// <summary>These reports make a member stop, so they are accepted only from the expected peer in the same cluster.</summary>
    [Theory]
    [InlineData(0, 0, Reason.Removed)]
    [InlineData(7, 0, Reason.Removed)]
    [InlineData(0, 0x2222, Reason.Removed)]
    [InlineData(8, 0x2222, Reason.Removed)]
    [InlineData(7, 0x3333, Reason.Removed)]
    [InlineData(7, 0x3333, Reason.DataLost)]
    public async Task Ignores_removal_and_data_loss_reports_from_an_unverified_peer(ulong cluster, ulong member, Reason reason)
    {
        Assert.Equal(0x2222UL, Two.Value);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var one = await TestPeer.StartAsync(Options(One));
        one.SetPeers((Two, [$"http://{listener.LocalEndpoint}"]));
        using var connection = new RawConnection(await listener.AcceptTcpClientAsync(Stop));
        var rejection = new Rejection { Reason = reason, Message = "this member must stop" };
        await connection.SendAsync(
            RawConnection.Frame(new PeerReply { ClusterId = cluster, MemberId = member, DirectoryId = 2, Rejection = rejection }));
        await one.Log.UntilContainsAsync("Connection to peer 2222");
        Assert.False(one.Inbox.ReportedRemoval.Task.IsCompleted);
        Assert.False(one.Inbox.ReportedDataLoss.Task.IsCompleted);
    }

    [Fact]
    public async Task Reports_a_peer_URL_that_points_to_another_service()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var one = await TestPeer.StartAsync(Options(One));
        one.SetPeers((Two, [$"http://{listener.LocalEndpoint}"]));
        using var connection = new RawConnection(await listener.AcceptTcpClientAsync(Stop));
        await connection.SendAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
        await one.Log.UntilContainsAsync("the peer does not use the protocol of this member");
    }

    /// <summary>Each label value creates a permanent time series, so unverified IDs would allow unbounded cardinality.</summary>
    [Fact]
    public async Task An_unverified_member_ID_does_not_become_a_metric_label()
    {
        await using var two = await TestPeer.StartAsync(Options(Two));
        using var connection = await RawConnection.OpenAsync(two);
        await connection.SendAsync(
            [.. PeerConnection.Preface, .. RawConnection.Frame(new PeerFrame { ClusterId = 8, From = 0xabcdef, To = Two.Value })]);
        Assert.NotNull((await connection.ReadAsync(PeerReply.Parser))!.Rejection);

        var metrics = new ArrayBufferWriter<byte>();
        MetricSet.Write(metrics, TransportMetrics.All);
        var text = Encoding.UTF8.GetString(metrics.WrittenSpan);
        Assert.Contains("etcd_network_peer_received_failures_total{From=\"0\"}", text, StringComparison.Ordinal);
        Assert.DoesNotContain("abcdef", text, StringComparison.Ordinal);
    }

    private static PeerOptions WithKeepAlive(PeerOptions options, TimeSpan timeout) =>
        options with { KeepAliveInterval = TimeSpan.FromMilliseconds(20), KeepAliveTimeout = timeout };

    private static byte[] Heartbeats(params ulong[] contexts) =>
        [.. contexts
            .SelectMany(context => RawConnection.Frame(new PeerFrame { Messages = { MessageMapping.ToWire(Heartbeat(context)) } }))];

    private static async Task AssertServesAsync(TestPeer member)
    {
        using var connection = await RawConnection.OpenAcceptedAsync(member);
        await connection.SendAsync(Heartbeats(77));
        Assert.Equal(77UL, (await member.Inbox.NextAsync()).Context);
    }
}
