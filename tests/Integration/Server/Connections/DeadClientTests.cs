// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Raft.Protocol.Etcd;
using Raft.Server.Limits;
using static Raft.Server.Tests.Fixtures.RawHttp2Client;

namespace Raft.Server.Tests.Connections;

/// <summary>Tests clients whose machine stops responding, for a while or forever.</summary>
public sealed class DeadClientTests
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_vanished_machine_loses_its_connections_and_a_paused_process_keeps_them()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs TCP_INFO");
        await using var server = await InProcessServer.StartAsync(
            options => options with { SilentClientTime = Silence, DeadClientTimeout = Silence }, "--grpc-keepalive-interval=1s");
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        using var paused = await WatchWithGrpcAsync(server);
        using var idle = await WatchWithGrpcAsync(server);
        using var pausedAndFull = await WatchWithJsonAsync(server);
        using var full = await WatchWithJsonAsync(server);
        using var receiving = await WatchWithJsonAsync(server);

        Vanish(idle.Socket);
        Vanish(receiving);
        var large = new PutRequest { Key = ByteString.CopyFromUtf8("y"), Value = ByteString.CopyFrom(new byte[1 << 20]) };
        await new KV.KVClient(channel).PutAsync(large);
        await Until.TrueAsync("the window is full", () => full.Available > 8 * 1024);
        Vanish(full);
        await Until.TrueAsync("the vanished clients are released", () => !IsKept(idle.Socket) && !IsKept(receiving) && !IsKept(full));
        Assert.True(IsKept(paused.Socket));
        Assert.True(IsKept(pausedAndFull));

        paused.Dispose();
        pausedAndFull.Dispose();
        await Until.TrueAsync("the member has ended all streams", async () =>
        {
            using var http = new HttpClient();
            var metrics = await http.GetStringAsync($"{server.ClientUrl}/metrics", Stop);
            return metrics.Contains("\netcd_debugging_mvcc_watch_stream_total 0\n", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_silent_watcher_keeps_its_connection_until_another_client_needs_it()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs TCP_INFO");
        var metricsUrl = $"http://127.0.0.1:{FreePort.Take()}";
        await using var server = await InProcessServer.StartAsync(
            options => options with { SilentClientTime = Silence }, "--grpc-keepalive-interval=1s", $"--listen-metrics-urls={metricsUrl}");
        using var older = await WatchWithGrpcAsync(server);
        using var newer = await WatchWithJsonAsync(server);
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        Vanish(older.Socket);
        await UntilSilentAsync(1);
        Vanish(newer);
        await new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("y") });
        await UntilSilentAsync(2);

        server.Application.Services.GetRequiredService<LimitTable>().ClientConnections.Size = 3;
        using var another = await WatchWithJsonAsync(server);

        await Until.TrueAsync("the older connection is closed", () => !IsKept(older.Socket));
        Assert.Equal(1, (await Scrape.ReadAsync(metricsUrl))["raft_server_silent_connections_closed_total{cause=\"client_connections\"}"]);
        SetLowestTtl(newer, 0);
        await ReadUntilLineAsync(newer, "events");
        await UntilSilentAsync(0);

        Task UntilSilentAsync(int count) => Until.TrueAsync(
            $"{count} are silent", async () => (await Scrape.ReadAsync(metricsUrl))["raft_server_silent_connections"] == count);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_lock_that_was_granted_during_an_outage_outlasts_the_timeout_for_idle_connections()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs TCP_INFO");
        await using var server = await InProcessServer.StartAsync(options => options with { SilentClientTime = Silence });
        server.Application.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits.KeepAliveTimeout = 4 * Silence;
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        await leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 });
        await leases.LeaseGrantAsync(new() { ID = 2, TTL = 600 });
        using var holder = await PostAsync(server, "/v3/lock/lock", """{"name":"eQ==","lease":1}""");
        await Until.TrueAsync("the lock is held", () => holder.Available > 0);
        using var waiter = await PostAsync(server, "/v3/lock/lock", """{"name":"eQ==","lease":2}""");
        var queue = new RangeRequest { Key = ByteString.CopyFromUtf8("y"), RangeEnd = ByteString.CopyFromUtf8("z") };
        await Until.TrueAsync("the second client waits", async () => (await kv.RangeAsync(queue)).Count == 2);

        Vanish(waiter);
        await leases.LeaseRevokeAsync(new() { ID = 1 });
        await Until.TrueAsync("the member closes it as idle", () => FindMemberSide(waiter)?.State != TcpState.Established);
        using var idle = await PostAsync(server, "/v3/kv/put", """{"key":"eA=="}""");
        await Until.TrueAsync("another one is closed as idle", () => FindMemberSide(idle)?.State != TcpState.Established);

        Assert.Equal(1, server.Application.Services.GetRequiredService<CallerAccounts>().Silent.Count);
        SetLowestTtl(waiter, 0);
        await ReadUntilLineAsync(waiter, "\"key\"");
    }

    /// <summary>With the highest <c>IP_MINTTL</c>, the kernel silently drops the socket's packets. This needs no privileges.</summary>
    private static void Vanish(Socket client) => SetLowestTtl(client, 255);

    private static void SetLowestTtl(Socket client, int ttl) =>
        client.SetRawSocketOption((int)SocketOptionLevel.IP, 21, BitConverter.GetBytes(ttl));

    /// <summary>Whether the member's kernel still has its side of the connection.</summary>
    private static bool IsKept(Socket client) => FindMemberSide(client) is not null;

    private static TcpConnectionInformation? FindMemberSide(Socket client) =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections().FirstOrDefault(connection =>
            connection.RemoteEndPoint.Port == ((IPEndPoint)client.LocalEndPoint!).Port
            && connection.LocalEndPoint.Port == ((IPEndPoint)client.RemoteEndPoint!).Port);

    private static async Task<RawHttp2Client> WatchWithGrpcAsync(InProcessServer server)
    {
        var client = await ConnectAsync(server.ClientUrl);
        var stream = await client.RequestAsync("/etcdserverpb.Watch/Watch", [], WatchMessage, isLast: false);
        await client.ReadUntilAsync(stream, FrameType.Data);
        return client;
    }

    private static async Task<Socket> WatchWithJsonAsync(InProcessServer server)
    {
        var client = await PostAsync(server, "/v3/watch", """{"create_request":{"key":"eQ=="}}""");
        await ReadUntilLineAsync(client, "created");
        return client;
    }

    private static async Task<Socket> PostAsync(InProcessServer server, string path, string body)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16 * 1024 };
        await client.ConnectAsync(IPAddress.Loopback, new Uri(server.ClientUrl).Port, Stop);
        var request = $"POST {path} HTTP/1.1\r\nHost: a\r\nContent-Length: {body.Length}\r\n\r\n{body}";
        await client.SendAsync(Encoding.ASCII.GetBytes(request), Stop);
        return client;
    }

    private static async Task ReadUntilLineAsync(Socket client, string text)
    {
        using var response = new StreamReader(new NetworkStream(client));
        while (!(await response.ReadLineAsync(Stop))!.Contains(text, StringComparison.Ordinal))
        {
            // Skip headers and the sizes of chunks.
        }
    }
}
