// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.WebSockets;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Server.Lifecycle.Stopping;

namespace Raft.Server.Tests.Gateway;

public sealed class WebSocketTests
{
    private const string WatchA = """{"create_request":{"key":"YQ=="}}""";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Needs", "programs")]
    public async Task Each_request_and_response_is_one_message_as_in_etcd(bool isEtcd)
    {
        await using var cluster = await LocalCluster.StartAsync(isEtcd ? ServerProgram.Etcd : ServerProgram.Raft);
        using ClientWebSocket watch = new(), put = new(), renewals = new();
        await watch.OpenAsync(cluster.Endpoints, "watch");
        Assert.True((bool)(await watch.ExchangeAsync(WatchA))["result"]!["created"]!);

        var value = ByteString.CopyFrom(new byte[500_000]).ToBase64();
        if (isEtcd && EtcdRelease.IsAtLeast(3, 7))
        {
            // This gateway waits for the end of a unary request's body, which a WebSocket does not have.
            await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).PutAsync(
                new() { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.FromBase64(value) });
        }
        else
        {
            await put.OpenAsync(cluster.Endpoints, "kv/put");
            Assert.Equal("2", (string?)(await put.ExchangeAsync($$"""{"key":"YQ==","value":"{{value}}"}"""))["header"]!["revision"]);
        }

        Assert.Equal(value, (string?)(await watch.NextAsync())!["result"]!["events"]![0]!["kv"]!["value"]);
        Assert.True((bool)(await watch.ExchangeAsync("""{"cancel_request":{}}"""))["result"]!["canceled"]!);

        await new Lease.LeaseClient(cluster.GetChannel(cluster.Members[0])).LeaseGrantAsync(new() { ID = 7, TTL = 600 });
        await renewals.OpenAsync(cluster.Endpoints, "lease/keepalive");
        Assert.Equal("600", (string?)(await renewals.ExchangeAsync("""{"ID":7}"""))["result"]!["TTL"]);
        Assert.Null((await renewals.ExchangeAsync("""{"ID":8}"""))["result"]!["TTL"]);
    }

    [Theory]
    [InlineData("not JSON", 0, StatusCode.InvalidArgument)]
    [InlineData("""{"create_request":{"key":7}}""", 0, StatusCode.InvalidArgument)]
    [InlineData("{", 4 << 20, StatusCode.ResourceExhausted)]
    public async Task An_invalid_message_gets_an_error_and_closes_the_WebSocket(string message, int length, StatusCode expected)
    {
        await using var server = await InProcessServer.StartAsync();
        using var socket = new ClientWebSocket();
        await socket.OpenAsync(server.ClientUrl, "watch");

        Assert.Equal((int)expected, (int)(await socket.ExchangeAsync(message.PadRight(length)))["error"]!["grpc_code"]!);
        Assert.Null(await socket.NextAsync());
    }

    [Theory]
    [InlineData("Origin", "https://app.example", HttpStatusCode.SwitchingProtocols)]
    [InlineData("Origin", "https://other.example", HttpStatusCode.Forbidden)]
    [InlineData("Host", "other.example", HttpStatusCode.MisdirectedRequest)]
    public async Task The_handshake_checks_the_origin_and_the_host(string header, string value, HttpStatusCode expected)
    {
        await using var server = await InProcessServer.StartAsync("--cors=https://app.example", "--host-whitelist=127.0.0.1");
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader(header, value);

        Assert.Equal(expected, await socket.TryOpenAsync(server.ClientUrl, "watch"));
        if (socket.State == WebSocketState.Open)
        {
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, Stop);
        }
    }

    [Fact]
    public async Task Only_the_client_listener_accepts_WebSockets()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        using ClientWebSocket metrics = new(), peer = new();

        Assert.Equal(HttpStatusCode.NotFound, await metrics.TryOpenAsync(cluster.Members[0].MetricsUrl, "watch"));
        Assert.NotEqual(HttpStatusCode.SwitchingProtocols, await peer.TryOpenAsync(cluster.Members[0].PeerUrl, "watch"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_WebSocket_counts_as_an_open_call_until_the_client_leaves(bool sendsCloseFrame)
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-open-calls=1");
        using var first = new ClientWebSocket();
        await first.OpenAsync(cluster.Endpoints, "watch");
        await first.ExchangeAsync(WatchA);
        Assert.Equal(HttpStatusCode.TooManyRequests, await OpenAnotherAsync());

        if (sendsCloseFrame)
        {
            await first.CloseAsync(WebSocketCloseStatus.NormalClosure, null, Stop);
        }

        first.Abort();
        await LocalCluster.WaitUntilAsync(
            "the call has ended", cluster.Members[0], async () => await OpenAnotherAsync() == HttpStatusCode.SwitchingProtocols);
        Assert.Equal(0, (await Scrape.ReadAsync(cluster.Endpoints))["etcd_debugging_mvcc_watcher_total"]);
        Assert.DoesNotContain("Exception", cluster.Members[0].Process!.RecentOutput, StringComparison.Ordinal);

        async Task<HttpStatusCode> OpenAnotherAsync()
        {
            using var another = new ClientWebSocket();
            return await another.TryOpenAsync(cluster.Endpoints, "watch");
        }
    }

    [Fact]
    public async Task A_member_that_stops_reports_the_reason_and_closes_the_WebSocket()
    {
        await using var server = await InProcessServer.StartAsync();
        using var socket = new ClientWebSocket();
        await socket.OpenAsync(server.ClientUrl, "watch");
        await socket.ExchangeAsync(WatchA);

        var stopping = server.Application.Services.GetRequiredService<GracefulStop>().RunAsync(server.Application);

        Assert.Equal((int)StatusCode.Unavailable, (int)(await socket.NextAsync())!["error"]!["grpc_code"]!);
        Assert.Null(await socket.NextAsync());
        await stopping;
    }
}
