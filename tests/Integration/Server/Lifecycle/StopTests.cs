// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Lifecycle;
using Raft.Server.Tests.BackgroundTasks;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies that a stopping member neither strands its clients nor waits for them.</summary>
public sealed class StopTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Closes_long_lived_streams_when_the_member_stops()
    {
        // The shutdown timeout is longer than the test timeout, so the test fails if the member waits for its clients.
        await using var cluster = await LocalCluster.StartAsync(1, "--shutdown-timeout=600000");
        var member = cluster.Members[0];
        using var watch = new Grpc.Health.V1.Health.HealthClient(cluster.GetChannel(member)).Watch(new(), cancellationToken: Stop);
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        using var http = new HttpClient();
        using var list = new HalfSentMessage();
        using var snapshot = new HalfSentMessage();
        var calls = new[]
        {
            http.SendAsync(list.To(member, "etcdserverpb.KV/RangeStream"), HttpCompletionOption.ResponseHeadersRead, Stop),
            http.SendAsync(snapshot.To(member, "etcdserverpb.Maintenance/Snapshot"), HttpCompletionOption.ResponseHeadersRead, Stop),
        };
        await Task.WhenAll(list.IsHalfSent, snapshot.IsHalfSent);
        await Until.TrueAsync("the member has both calls", async () =>
        {
            var metrics = await Scrape.ReadAsync(member.MetricsUrl);
            var started = metrics.SeriesOf("grpc_server_started_total").Where(series => metrics[series] > 0).ToList();
            return started.Exists(series => series.Contains("RangeStream", StringComparison.Ordinal))
                && started.Exists(series => series.Contains("Snapshot", StringComparison.Ordinal));
        });
        var port = new Uri(member.ClientUrl).Port;
        using var silent = new TcpClient("127.0.0.1", port);
        using var json = new TcpClient("127.0.0.1", port);
        await json.GetStream().WriteAsync(
            Encoding.ASCII.GetBytes("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\nExpect: 100-continue\r\n\r\n"), Stop);
        using var reader = new StreamReader(json.GetStream());
        Assert.StartsWith("HTTP/1.1 100", await reader.ReadLineAsync(Stop), StringComparison.Ordinal);
        Assert.Equal("", await reader.ReadLineAsync(Stop));

        Assert.Equal(0, await member.Process!.TerminateAsync());

        var rejection = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.ReadAllAsync(Stop).CountAsync(Stop).AsTask());
        Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (rejection.StatusCode, rejection.Status.Detail));
        foreach (var response in await Task.WhenAll(calls))
        {
            using (response)
            {
                Assert.Equal("14", Assert.Single(response.Headers.GetValues("grpc-status")));
            }
        }

        Assert.StartsWith("HTTP/1.1 503", await reader.ReadLineAsync(Stop), StringComparison.Ordinal);
        Assert.DoesNotContain(" fail: ", member.Process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_that_crosses_the_announcement_of_a_stop_is_served(bool isTls)
    {
        using var tls = new TlsFolder();
        await using var cluster = await tls.StartAsync(size: 3, isTls);
        var member = cluster.Members[0];
        using var client = await RawHttp2Client.ConnectAsync(member.ClientUrl, tls.AuthorityIf(isTls));
        await client.ReadUntilAsync(0, RawHttp2Client.FrameType.Settings);

        var stopping = member.Process!.TerminateAsync();
        var (_, announcement) = await client.ReadUntilAsync(0, RawHttp2Client.FrameType.GoAway);
        var put = await client.RequestAsync("/etcdserverpb.KV/Put", [], RawHttp2Client.RangeMessage);

        Assert.Equal(int.MaxValue, BinaryPrimitives.ReadInt32BigEndian(announcement));
        Assert.Equal(RawHttp2Client.FrameType.Data, (await client.ReadResponseAsync(put)).Type);
        Assert.Throws<SocketException>(() => new TcpClient("127.0.0.1", member.ClientPort));
        Assert.Equal(0, await stopping);
    }

    [Fact]
    public async Task During_the_shutdown_delay_a_member_is_not_ready_but_serves_new_clients()
    {
        await using var cluster = await LocalCluster.StartAsync(2, "--shutdown-delay=1h");
        var member = cluster.Members[0];

        var stopping = member.Process!.TerminateAsync();
        foreach (var probe in new[] { "/readyz", "/readyz/follows_leader", "/health" })
            await Until.TrueAsync($"{probe} fails", async () => !await member.ProbeAsync(probe));
        using var channel = GrpcChannel.ForAddress(member.ClientUrl);
        await new BulkClient(channel).FillAsync("large", 1, valueBytes: 1_000_000);

        Assert.True(await member.ProbeAsync("/livez"));
        Assert.False(stopping.IsCompleted);
        await member.Process.KillAsync();
        await stopping;
    }

    [Fact]
    public async Task The_only_voter_skips_the_shutdown_delay_and_waits_for_no_client_that_has_stopped_reading()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--shutdown-delay=1h", "--shutdown-timeout=600000");
        var member = cluster.Members[0];
        var client = new BulkClient(cluster.GetChannel(member));
        using var watcher = await RawHttp2Client.ConnectAsync(member.ClientUrl);
        var watch = await watcher.RequestAsync("/etcdserverpb.Watch/Watch", [], RawHttp2Client.WatchMessage, isLast: false);
        await watcher.ReadResponseAsync(watch);
        await client.Kv.PutAsync(new() { Key = BulkClient.Bytes("x"), Value = ByteString.CopyFrom(new byte[1_000_000]) });
        using var reader = await RawHttp2Client.ConnectAsync(member.ClientUrl);
        await reader.ReadResponseAsync(await reader.RequestAsync("/etcdserverpb.Maintenance/Snapshot", [], [0, 0, 0, 0, 0]));
        using var getter = await RawHttp2Client.ConnectAsync(member.ClientUrl);
        await getter.ReadResponseAsync(await getter.RequestAsync("/etcdserverpb.KV/Range", [], RawHttp2Client.RangeMessage));

        Assert.Equal(0, await member.Process!.TerminateAsync());
    }

    /// <summary>The view keeps the database open, as a rewrite does.</summary>
    [Fact]
    public async Task The_end_of_a_stop_cancels_defragmentations_and_saves_all_writes_in_a_store_that_is_still_in_use()
    {
        await using var server = await InProcessServer.StartAsync();
        var member = server.Application.Services.GetRequiredService<MemberHost>().Require();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        using var view = member.Files.OpenView();
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("first") });

        await member.DrainAsync(Stop);
        var error = await Assert.ThrowsAsync<RpcException>(() => maintenance.DefragmentAsync(new()).ResponseAsync);
        await server.Application.DisposeAsync();

        Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (error.StatusCode, error.Status.Detail));
        var copy = $"{server.DataDirectory}-copy";
        await FreeSpaceGuideTests.ShellAsync($"cp -R '{server.DataDirectory}' '{copy}'; rm -r '{copy}/log'");
        Assert.Matches(@"Revision:\s+2\b", (await ServerCommand.RunAsync("snapshot", "salvage", copy, "--dry-run")).Output);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_in_flight_gets_its_result_or_an_error_that_clients_do_not_resend(bool doesLeaderReturn)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux lists the queues of sockets");

        // With two members, no other leader can take over.
        var timeout = doesLeaderReturn ? "10m" : "2s";
        await using var cluster = await LocalCluster.StartAsync(2, "--election-timeout=2000", $"--shutdown-timeout={timeout}");
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var kv = new KV.KVClient(cluster.GetChannel(follower));
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[100_000]) };
        await kv.PutAsync(request);
        await leader.Process!.SuspendAsync();
        var grant = new Lease.LeaseClient(cluster.GetChannel(follower)).LeaseGrantAsync(new() { TTL = 60 }).ResponseAsync;
        var put = kv.PutAsync(request).ResponseAsync;
        await Until.TrueAsync("the put is forwarded", () => GetUnreadBytes(new Uri(leader.PeerUrl).Port) >= request.Value.Length / 2);

        var stopping = follower.Process!.TerminateAsync();
        await Until.TrueAsync("the member is stopping", async () =>
        {
            var read = kv.RangeAsync(new() { Key = request.Key }, deadline: DateTime.UtcNow.AddMilliseconds(50)).ResponseAsync;
            return (await Assert.ThrowsAsync<RpcException>(() => read)).StatusCode == StatusCode.Unavailable;
        });
        if (doesLeaderReturn)
        {
            await leader.Process.ResumeAsync();
            Assert.Equal(3, (await put).Header.Revision);
        }
        else
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => put);
            Assert.Equal(StatusCode.DataLoss, error.StatusCode);
            Assert.StartsWith("etcdserver: server stopped; the write may have taken effect", error.Status.Detail, StringComparison.Ordinal);

            // A grant without an ID is safe to repeat, so its error lets clients try another member.
            Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => grant)).StatusCode);
        }

        Assert.Equal(0, await stopping);

        static long GetUnreadBytes(int port) => Directory.GetFiles("/proc/net", "tcp*").SelectMany(File.ReadLines)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(socket => socket[1].EndsWith($":{port:X4}", StringComparison.Ordinal))
            .Sum(static socket => Convert.ToInt64(socket[4].Split(':')[1], 16));
    }
}
