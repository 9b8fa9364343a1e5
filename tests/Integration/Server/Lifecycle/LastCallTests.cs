// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies how a stop treats slow calls.</summary>
public sealed class LastCallTests
{
    private const string Patient = "--shutdown-timeout=10m";
    private const int BytesPerSecond = 10_000;

    private static readonly byte[] JsonPut =
        "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 14\r\n\r\n{\"key\":\"YQ==\"}"u8.ToArray();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_write_that_waits_for_its_quota_is_served()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Patient);
        var member = cluster.Members[0];
        using var put = await StartWaitingPutAsync(cluster, seconds: 6);

        var stopping = member.Process!.TerminateAsync();

        Assert.Equal(3, (await put).Header.Revision);
        Assert.Equal(0, await stopping);
    }

    [Fact]
    public async Task A_write_that_still_waits_at_the_shutdown_timeout_has_no_effect()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--shutdown-timeout=2s");
        var member = cluster.Members[0];
        using var put = await StartWaitingPutAsync(cluster, seconds: 100);

        Assert.Equal(0, await member.Process!.TerminateAsync());

        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => put.ResponseAsync)).StatusCode);
        using var restarted = await RestartedMember.StartAsync(cluster, member);
        Assert.Equal(1, await restarted.CountAsync("tenant/"));
    }

    [Fact]
    public async Task A_large_response_arrives_over_a_slow_link()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Patient);
        var member = cluster.Members[0];
        await new BulkClient(cluster.GetChannel(member)).FillAsync("large", keys: 1, valueBytes: 600_000);
        await using var link = new TcpRelay(member.ClientPort) { BytesPerSecond = 125_000 };
        using var channel = GrpcChannel.ForAddress(link.Url);
        using var range = new KV.KVClient(channel).RangeAsync(new() { Key = BulkClient.Bytes("large00000000") });
        await range.ResponseHeadersAsync;

        var stopping = member.Process!.TerminateAsync();

        Assert.Equal(600_000, (await range).Kvs[0].Value.Length);
        Assert.Equal(0, await stopping);
    }

    [Fact]
    public async Task Streams_in_the_middle_of_a_message_and_a_lock_that_waits_end_with_unavailable()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Patient);
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        await new BulkClient(channel).FillAsync("large", keys: 20, valueBytes: 1_000_000);
        var locks = new Protocol.Etcd.Locks.Lock.LockClient(channel);
        await locks.LockAsync(new() { Name = BulkClient.Bytes("lock") });
        using var waiter = locks.LockAsync(new() { Name = BulkClient.Bytes("lock") });
        await Until.TrueAsync("the lock has a waiter", async () => await new BulkClient(channel).CountAsync("lock/") == 2);

        // Nothing reads these streams until the stop has been announced, so the member's writes block.
        using var snapshot = new Maintenance.MaintenanceClient(channel).Snapshot(new());
        using var backup = new Archive.ArchiveClient(channel).Snapshot(new());
        using var watch = new Watch.WatchClient(channel).Watch();
        var replay = new WatchCreateRequest { Key = BulkClient.Bytes("large"), RangeEnd = BulkClient.Bytes("largf"), StartRevision = 1 };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = replay }, Stop);
        await Task.WhenAll(snapshot.ResponseHeadersAsync, backup.ResponseHeadersAsync, watch.ResponseHeadersAsync);

        var stopping = member.Process!.TerminateAsync();

        Task[] ends =
        [
            waiter.ResponseAsync, ReadLateAsync(snapshot.ResponseStream), ReadLateAsync(backup.ResponseStream),
            ReadLateAsync(watch.ResponseStream),
        ];
        foreach (var end in ends)
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => end);
            Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (error.StatusCode, error.Status.Detail));
        }

        Assert.Equal(0, await stopping);

        async Task ReadLateAsync<T>(IAsyncStreamReader<T> responses)
        {
            await ((Task)waiter.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await responses.ReadAllAsync(Stop).CountAsync(Stop);
        }
    }

    [Fact]
    public async Task A_json_client_that_reuses_its_connection_is_told_to_leave_in_a_response()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Patient);
        var member = cluster.Members[0];

        // Over this link, the next request is nearly always in flight. Unlike HttpClient, this client would not repeat it.
        await using var link = new TcpRelay(member.ClientPort) { RoundTrip = TimeSpan.FromMilliseconds(50) };
        using var client = new TcpClient(IPAddress.Loopback.ToString(), new Uri(link.Url).Port);
        using var responses = new StreamReader(client.GetStream());
        Assert.DoesNotContain("Connection: close", await PutAsync());

        var stopping = member.Process!.TerminateAsync();
        while (!(await PutAsync()).Contains("Connection: close"))
            Assert.False(stopping.IsCompleted);

        Assert.Equal(0, await stopping);

        async Task<List<string>> PutAsync()
        {
            await client.GetStream().WriteAsync(JsonPut, Stop);
            Assert.Equal("HTTP/1.1 200 OK", await responses.ReadLineAsync(Stop));
            var headers = await ReadToEmptyLineAsync();
            await ReadToEmptyLineAsync(); // the chunks of the body
            return headers;
        }

        async Task<List<string>> ReadToEmptyLineAsync()
        {
            var lines = new List<string>();
            while (await responses.ReadLineAsync(Stop) is { Length: > 0 } line)
                lines.Add(line);
            return lines;
        }
    }

    [Fact]
    public async Task The_requests_on_connections_that_the_member_has_not_accepted_yet_are_served()
    {
        await using var cluster = await LocalCluster.StartAsync(1, Patient);
        var member = cluster.Members[0];
        await member.Process!.SuspendAsync();
        var clients = Enumerable.Range(0, 100).Select(_ => new TcpClient(IPAddress.Loopback.ToString(), member.ClientPort)).ToList();
        clients.ForEach(client => client.GetStream().Write(JsonPut));

        // The member finds the signal and the connections at the same time.
        await member.Process.SendSignalAsync("TERM");
        await member.Process.ResumeAsync();

        foreach (var client in clients)
        {
            using var response = new StreamReader(client.GetStream());
            Assert.Equal("HTTP/1.1 200 OK", await response.ReadLineAsync(Stop));
        }

        Assert.Equal(0, await member.Process.WaitForExitAsync());
    }

    /// <summary>Starts a put that waits until the write rate has paid for an earlier one.</summary>
    private static async Task<AsyncUnaryCall<PutResponse>> StartWaitingPutAsync(LocalCluster cluster, int seconds)
    {
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        var quota = new Quota { Prefix = BulkClient.Bytes("tenant/"), WriteRate = BytesPerSecond };
        await new Tenants.TenantsClient(channel).SetQuotaAsync(new() { Quota = quota });
        var client = new BulkClient(channel);
        await client.FillAsync("tenant/", keys: 1, valueBytes: (1 + seconds) * BytesPerSecond);
        var put = client.Kv.PutAsync(new() { Key = BulkClient.Bytes("tenant/last") });

        // Calls on one connection arrive in order.
        Assert.Equal(1, await client.CountAsync("tenant/"));
        return put;
    }
}
