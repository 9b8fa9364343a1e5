// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Raft.Client.Commands;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;

namespace Raft.Server.Tests.Limits;

/// <summary>Tests the configured limits for calls, watchers and writes.</summary>
public sealed class LimitsTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_with_too_many_streams_is_refused_and_named_but_can_still_write_and_renew()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-open-calls=128");
        var member = cluster.Members[0];
        var channel = cluster.GetChannel(member);
        var (watch, kv, leases) = (new Watch.WatchClient(channel), new KV.KVClient(channel), new Lease.LeaseClient(channel));
        var streams = new List<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>>();
        for (var count = 0; count < 105; count++)
        {
            streams.Add(watch.Watch(cancellationToken: Stop));
            Assert.True((await CreateAsync(streams[^1])).Created);
        }

        using (var further = watch.Watch(cancellationToken: Stop))
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => further.ResponseStream.MoveNext(Stop));
            Assert.Equal((StatusCode.Unavailable, "etcdserver: too many requests"), (refusal.StatusCode, refusal.Status.Detail));
        }

        var lease = await leases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop);
        using var renewals = leases.LeaseKeepAlive(cancellationToken: Stop);
        await renewals.RequestStream.WriteAsync(new() { ID = lease.ID }, Stop);
        Assert.True(await renewals.ResponseStream.MoveNext(Stop));
        using var otherChannel = GrpcChannel.ForAddress(member.ClientUrl);
        using var other = new Watch.WatchClient(otherChannel).Watch(cancellationToken: Stop);
        Assert.True((await CreateAsync(other)).Created);
        await kv.PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        Assert.True(await streams[0].ResponseStream.MoveNext(Stop));

        var load = await new Protocol.V1.Tenants.TenantsClient(channel).LoadAsync(new(), cancellationToken: Stop);
        Assert.Matches(@"\n- +127.0.0.1 +\d+ +106 +\d+ +106 +[\d.]+ MiB", TenantTables.Format(load));
        Assert.Matches(@" Watch .* open_calls \(refused\)\n", TenantTables.Format(load));
        await Until.TrueAsync("the log names the client", () => member.Process!.Output.Contains("open_calls has refused 127.0.0.1"));
        streams.ForEach(stream => stream.Dispose());
        await LocalCluster.WaitUntilAsync("streams are accepted again", member, async () =>
        {
            using var further = watch.Watch(cancellationToken: Stop);
            return (await CreateAsync(further)).Created;
        });
    }

    [Fact]
    public async Task The_logins_of_a_fleet_wait_for_their_turn()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--bcrypt-cost=7");
        var auth = new Auth.AuthClient(cluster.GetChannel(cluster.Members[0]));
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" }, cancellationToken: Stop);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Stop);
        await auth.AuthEnableAsync(new(), cancellationToken: Stop);

        var logins = await Task.WhenAll(Enumerable.Range(0, 500).Select(
            _ => auth.AuthenticateAsync(new() { Name = "root", Password = "secret" }, cancellationToken: Stop).ResponseAsync));

        Assert.All(logins, static login => Assert.NotEmpty(login.Token));
    }

    [Fact]
    public async Task A_refused_login_gets_an_error_after_which_the_Go_client_keeps_its_watches()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-open-calls=1");
        var channel = cluster.GetChannel(cluster.Members[0]);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Stop);
        await CreateAsync(watch);

        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => new Auth.AuthClient(channel).AuthenticateAsync(new() { Name = "a" }, cancellationToken: Stop).ResponseAsync);

        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.StartsWith("raftserver: ", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stalled_JSON_watcher_gives_its_memory_to_a_large_response()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=128MiB");
        var member = cluster.Members[0];
        using var http = new HttpClient { BaseAddress = new(member.ClientUrl) };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch");
        request.Content = new StringContent("""{"create_request":{"key":"YQ=="}}""");
        using var stalled = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
        var put = new PutRequest { Key = Bytes("a"), Value = ByteString.CopyFrom(new byte[1_000_000]) };
        for (var count = 0; count < 30; count++)
        {
            await new KV.KVClient(cluster.GetChannel(member)).PutAsync(put, cancellationToken: Stop);
        }

        await LocalCluster.WaitUntilAsync("a response has replaced the watcher", member, async () =>
        {
            using var twice = new StringContent("""{"success":[{"request_range":{"key":"YQ=="}},{"request_range":{"key":"YQ=="}}]}""");
            using var txn = await http.PostAsync(new Uri("/v3/kv/txn", UriKind.Relative), twice, Stop);
            return txn.IsSuccessStatusCode && (await Scrape.ReadAsync(member.ClientUrl))["etcd_debugging_mvcc_watcher_total"] == 0;
        });
    }

    /// <summary>A stream fails after a minute without memory, so the stalled ones ahead of it must go faster than one per second.</summary>
    [Fact]
    public async Task A_JSON_watcher_gets_its_events_behind_a_crowd_of_stalled_ones()
    {
        const string Create = """{"create_request":{"key":"YQ=="}}""";
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=1GiB");
        var (member, stalled) = (cluster.Members[0], new List<Socket>());
        for (var count = 0; count < 200; count++)
        {
            stalled.Add(new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16_384 });
            stalled[^1].SetRawSocketOption(6, 2, BitConverter.GetBytes(1_400)); // small segments keep the server's socket buffer small
            await stalled[^1].ConnectAsync(IPEndPoint.Parse(new Uri(member.ClientUrl).Authority), Stop);
            await stalled[^1].SendAsync(Bytes($"POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: 33\r\n\r\n{Create}").Memory, Stop);
            await stalled[^1].ReceiveAsync(new byte[4_000], Stop);
        }

        using var http = new HttpClient { BaseAddress = new(member.ClientUrl) };
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch") { Content = new StringContent(Create) };
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Stop);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Stop));
        await lines.ReadLineAsync(Stop);
        for (var count = 0; count < 4; count++)
        {
            var put = new PutRequest { Key = Bytes("a"), Value = ByteString.CopyFrom(new byte[100_000]) };
            await new KV.KVClient(cluster.GetChannel(member)).PutAsync(put, cancellationToken: Stop);
            Assert.Contains("\"events\"", await lines.ReadLineAsync(Stop), StringComparison.Ordinal);
        }

        stalled.ForEach(static socket => socket.Dispose());
    }

    [Fact]
    public async Task An_observer_keeps_no_memory_for_a_large_value_that_it_has_received()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var put = new PutRequest { Key = Bytes("race/1"), Value = ByteString.CopyFrom(new byte[100_000]) };
        await new KV.KVClient(channel).PutAsync(put, cancellationToken: Stop);

        using var observer = new Protocol.Etcd.Elections.Election.ElectionClient(channel)
            .Observe(new() { Name = Bytes("race") }, cancellationToken: Stop);
        Assert.True(await observer.ResponseStream.MoveNext(Stop));

        var budget = server.Application.Services.GetRequiredService<ResponseBudget>();
        await Until.TrueAsync("the memory is free", () => budget.ReservedBytes == 0);
    }

    [Fact]
    public async Task Rejects_writes_that_exceed_the_key_limit()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-request-keys=100", "--max-txn-ops=200");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        foreach (var first in new[] { 0, 100 })
        {
            var puts = Enumerable.Range(first, 100).Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"{i:d3}") } });
            Assert.Equal(100, (await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Stop)).Responses.Count);
        }

        var all = new DeleteRangeRequest { Key = Bytes("0"), RangeEnd = Bytes("\0") };
        await ExpensiveAsync(kv.DeleteRangeAsync(all, cancellationToken: Stop).ResponseAsync);
        await ExpensiveAsync(
            kv.TxnAsync(new() { Failure = { new RequestOp { RequestDeleteRange = all } } }, cancellationToken: Stop).ResponseAsync);
        Assert.Equal(200, (await kv.RangeAsync(new() { Key = all.Key, RangeEnd = all.RangeEnd }, cancellationToken: Stop)).Count);
        Assert.Equal(100, (await kv.DeleteRangeAsync(new() { Key = Bytes("0"), RangeEnd = Bytes("1") }, cancellationToken: Stop)).Deleted);

        // The deleted keys no longer count.
        Assert.Equal(100, (await kv.DeleteRangeAsync(all, cancellationToken: Stop)).Deleted);

        static async Task ExpensiveAsync(Task call)
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
            Assert.Contains("raise --max-request-keys", error.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Rejects_puts_of_keys_that_exceed_the_size_limit()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        var put = new PutRequest { Key = Bytes(new string('k', 8193)) };
        var nested = new RequestOp { RequestTxn = new() { Failure = { new RequestOp { RequestPut = put } } } };

        await TooLargeAsync(kv.PutAsync(put, cancellationToken: Stop).ResponseAsync);
        await TooLargeAsync(kv.TxnAsync(new() { Success = { nested } }, cancellationToken: Stop).ResponseAsync);
        await kv.PutAsync(new() { Key = Bytes(new string('k', 8192)) }, cancellationToken: Stop);

        // A restored store can contain longer keys, so reads and deletes must accept them.
        Assert.Equal(0, (await kv.RangeAsync(new() { Key = put.Key }, cancellationToken: Stop)).Count);
        Assert.Equal(0, (await kv.DeleteRangeAsync(new() { Key = put.Key }, cancellationToken: Stop)).Deleted);

        static async Task TooLargeAsync(Task call)
        {
            var error = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
            Assert.Contains("raise --max-key-bytes", error.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Hash_requests_wait_while_four_are_running()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        await maintenance.HashKVAsync(new(), cancellationToken: Stop);
        var places = GetPlaces(server.Application.Services.GetRequiredService<Server.Lifecycle.MemberHost>().Require().Hashing);
        var taken = places.TryAcquire(caller: null, amount: 4)!;

        var hash = maintenance.HashAsync(new(), cancellationToken: Stop).ResponseAsync;
        var hashKv = maintenance.HashKVAsync(new(), cancellationToken: Stop).ResponseAsync;
        await Assert.ThrowsAsync<TimeoutException>(() => Task.WhenAny(hash, hashKv).WaitAsync(TimeSpan.FromMilliseconds(200), Stop));

        taken.Release(1);
        Assert.Equal((await hash).Hash, (await hashKv).Hash);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_requests")]
        static extern ref FairLimiter GetPlaces(Server.Upkeep.Corruption.StateHashing hashing);
    }

    [Fact]
    public async Task Listing_the_keys_of_a_large_lease_counts_as_an_expensive_read()
    {
        const int Keys = 2_500, KeysPerTxn = 125;
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var (kv, leases) = (new KV.KVClient(channel), new Lease.LeaseClient(channel));
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, cancellationToken: Stop);
        var puts = Enumerable.Range(0, Keys).Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"{i}"), Lease = 7 } });
        foreach (var chunk in puts.Chunk(KeysPerTxn))
        {
            await kv.TxnAsync(new() { Success = { chunk } }, cancellationToken: Stop);
        }

        var reads = server.Application.Services.GetRequiredService<ReadScheduler>();
        using var release = new ManualResetEventSlim();
        server.Application.Services.GetRequiredService<LimitTable>().ExpensiveReads.Size = 1;
        var running = reads.RunExpensiveAsync(() => release.Wait(TimeSpan.FromMinutes(1), Stop), Stop);

        var listed = leases.LeaseTimeToLiveAsync(new() { ID = 7, Keys = true }, cancellationToken: Stop).ResponseAsync;
        await Assert.ThrowsAsync<TimeoutException>(() => listed.WaitAsync(TimeSpan.FromMilliseconds(200), Stop));

        release.Set();
        await running;
        Assert.Equal(Keys, (await listed).Keys.Count);
    }

    [Fact]
    public async Task An_expensive_write_waits_for_the_previous_one_but_a_cheap_write_does_not()
    {
        const int Keys = 2_500;
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        foreach (var chunk in Enumerable.Range(0, Keys).Select(static i => new PutRequest { Key = Bytes($"a{i}") }).Chunk(125))
        {
            var puts = chunk.Select(static put => new RequestOp { RequestPut = put });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Stop);
        }

        var previous = await server.Application.Services.GetRequiredService<WriteMeter>().WaitForTurnAsync(caller: null, Stop);

        var expensive = kv.DeleteRangeAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("b") }, cancellationToken: Stop).ResponseAsync;
        await kv.DeleteRangeAsync(new() { Key = Bytes("b"), RangeEnd = Bytes("c") }, cancellationToken: Stop);
        await Assert.ThrowsAsync<TimeoutException>(() => expensive.WaitAsync(TimeSpan.FromMilliseconds(500), Stop));

        previous.Dispose();
        Assert.Equal(Keys, (await expensive).Deleted);
    }

    [Fact]
    public async Task A_moderate_write_passes_its_turn_on_while_it_is_replicated_but_a_large_one_does_not()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        foreach (var chunk in Enumerable.Range(0, 12_000).Chunk(125))
        {
            var puts = chunk.Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"{i:D5}") } });
            await new KV.KVClient(channel).TxnAsync(new() { Success = { puts } }, cancellationToken: Stop);
        }

        var meter = server.Application.Services.GetRequiredService<WriteMeter>();
        var node = server.Application.Services.GetRequiredService<MemberHost>().Require().Node;

        using var first = await TakeTurnAsync(keys: 1_500);
        using var large = await TakeTurnAsync(keys: 12_000).WaitAsync(TimeSpan.FromSeconds(60), Stop);
        var next = TakeTurnAsync(keys: 1_500);
        await Assert.ThrowsAsync<TimeoutException>(() => next.WaitAsync(TimeSpan.FromMilliseconds(500), Stop));

        large.Dispose();
        (await next).Dispose();

        async Task<IDisposable> TakeTurnAsync(int keys)
        {
            var count = new RequestOp { RequestRange = new() { Key = Bytes("0"), RangeEnd = Bytes($"{keys:D5}"), CountOnly = true } };
            var txn = new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = Bytes("a") } }, count } };
            return (await meter.MeasureAsync(node, new() { Txn = txn }, new DefaultHttpContext(), Stop)).Turn!;
        }
    }

    [Fact]
    public async Task Rejects_a_member_with_too_many_peer_URLs()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var urls = Enumerable.Range(1, 17).Select(static port => $"http://127.0.0.1:{port}");
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { urls } };

        var error = await Assert.ThrowsAsync<RpcException>(
            () => new Cluster.ClusterClient(channel).MemberAddAsync(request, cancellationToken: Stop).ResponseAsync);

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.Contains("at most 16 peer URLs", error.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--max-watchers-per-stream=10", "watches_per_stream")]
    [InlineData("--max-watchers=11", "watches")] // the last one is left for another connection
    public async Task Cancels_watchers_beyond_the_limit(string flag, string limit)
    {
        await using var cluster = await LocalCluster.StartAsync(1, flag);
        using var stream = new Watch.WatchClient(cluster.GetChannel(cluster.Members[0])).Watch(cancellationToken: Stop);
        for (var count = 0; count < 10; count++)
        {
            Assert.False((await CreateAsync(stream)).Canceled);
        }

        var rejected = await CreateAsync(stream);
        Assert.Equal(
            (-1, true, true, "etcdserver: too many requests"),
            (rejected.WatchId, rejected.Created, rejected.Canceled, rejected.CancelReason));

        await Until.TrueAsync("top marks the refusal while the stream is open", async () =>
            (await new Protocol.V1.Tenants.TenantsClient(cluster.GetChannel(cluster.Members[0])).LoadAsync(new(), cancellationToken: Stop))
            .Rows.Any(row => row.RefusedBy == limit));

        // The stream and its other watchers keep working.
        await stream.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = 3 } }, Stop);
        Assert.True(await stream.ResponseStream.MoveNext(Stop));
        Assert.Equal((3, true), (stream.ResponseStream.Current.WatchId, stream.ResponseStream.Current.Canceled));
        Assert.False((await CreateAsync(stream)).Canceled);
    }

    private static async Task<WatchResponse> CreateAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> stream)
    {
        await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a") } }, Stop);
        Assert.True(await stream.ResponseStream.MoveNext(Stop));
        return stream.ResponseStream.Current;
    }

    private static async Task AssertRejectedAsync(Task call)
    {
        var rejection = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((StatusCode.ResourceExhausted, "etcdserver: too many requests"), (rejection.StatusCode, rejection.Status.Detail));
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
