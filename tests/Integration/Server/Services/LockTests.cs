// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Locks;
using LockClient = Raft.Protocol.Etcd.Locks.Lock.LockClient;

namespace Raft.Server.Tests.Services;

/// <summary>Tests the v3lockpb.Lock service. Its errors match etcd 3.4 and 3.5.</summary>
public sealed class LockTests(EmptyCluster empty)
{
    [Fact]
    public async Task Grants_a_lock_in_request_order_across_members()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 257, 258, 259);
        var first = await client.LockAsync("my", 257);
        Assert.Equal("my/101", first.Key.ToStringUtf8());
        Assert.Equal(2, first.Header.Revision);
        Assert.NotEqual(0ul, first.Header.MemberId);

        // The order of these requests differs from that of their keys.
        var second = new Client(cluster, 1).LockAsync("my", 259);
        await client.WaitForKeysAsync(2, "my/");
        var third = new Client(cluster, 2).LockAsync("my", 258);
        await client.WaitForKeysAsync(3, "my/");
        Assert.False(second.IsCompleted || third.IsCompleted);

        await client.Locks.UnlockAsync(new UnlockRequest { Key = first.Key });
        Assert.Equal("my/103", (await await Task.WhenAny(second, third)).Key.ToStringUtf8());
        Assert.False(third.IsCompleted);
        var unlocked = await client.Locks.UnlockAsync(new UnlockRequest { Key = (await second).Key });
        Assert.Equal("my/102", (await third).Key.ToStringUtf8());
        Assert.True((await third).Header.Revision >= unlocked.Header.Revision);
    }

    [Fact]
    public async Task Revoking_a_lease_releases_its_lock_and_its_position_in_the_queue()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1, 2, 3);
        await client.LockAsync("my", 1);
        var second = client.LockAsync("my", 2);
        await client.WaitForKeysAsync(2, "my/");
        var third = client.LockAsync("my", 3);
        await client.WaitForKeysAsync(3, "my/");

        await client.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 2 });
        Assert.Empty((await client.Kv.RangeAsync(new RangeRequest { Key = Bytes("my/2") })).Kvs);
        var lost = await Assert.ThrowsAsync<RpcException>(() => second);
        Assert.Equal(new Status(StatusCode.Unknown, "mutex: session is expired"), Bare(lost));
        Assert.False(third.IsCompleted);

        await client.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 1 });
        Assert.Equal("my/3", (await third).Key.ToStringUtf8());
    }

    [Fact]
    public async Task Canceling_a_request_removes_it_from_the_queue()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1, 2, 3);
        var held = await client.LockAsync("my", 1);
        Assert.Equal(held.Key, (await client.LockAsync("my", 1)).Key);

        using var cancellation = new CancellationTokenSource();
        var canceled = client.LockAsync("my", 2, cancellation.Token);
        await client.WaitForKeysAsync(2, "my/");
        var waiting = client.LockAsync("my", 3);
        await client.WaitForKeysAsync(3, "my/");
        await cancellation.CancelAsync();
        Assert.Equal(StatusCode.Cancelled, (await Assert.ThrowsAsync<RpcException>(() => canceled)).StatusCode);
        await client.WaitForKeysAsync(2, "my/");

        Assert.False(waiting.IsCompleted);
        await client.Locks.UnlockAsync(new UnlockRequest { Key = held.Key });
        Assert.Equal("my/3", (await waiting).Key.ToStringUtf8());
    }

    [Fact]
    public async Task A_request_that_is_canceled_while_it_reads_the_queue_leaves_the_queue()
    {
        const int Waiters = 4_000;
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1);
        foreach (var chunk in Enumerable.Range(0, Waiters).Chunk(125))
        {
            var puts = chunk.Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"my/waiter{i}") } });
            await client.Kv.TxnAsync(new TxnRequest { Success = { puts } });
        }

        // Reading a long queue takes several milliseconds, so some of these cancellations interrupt the read.
        for (var delayMs = 1; delayMs <= 60; delayMs++)
        {
            using var cancellation = new CancellationTokenSource(delayMs);
            await Assert.ThrowsAsync<RpcException>(() => client.LockAsync("my", 1, cancellation.Token));
            await client.WaitForKeysAsync(Waiters, "my/");
        }
    }

    [Fact]
    public async Task The_late_cleanup_of_an_abandoned_call_leaves_the_lock_with_its_repetition()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var paused = cluster.Members.First(member => member != leader);
        var client = new Client(cluster, cluster.Members.IndexOf(leader));
        var late = new Client(cluster, cluster.Members.IndexOf(paused));
        await GrantAsync(client, 1, 2);
        await client.LockAsync("my", 1);
        await client.LockAsync("other", 1);
        using var abandon = new CancellationTokenSource();
        Task[] abandoned = [late.LockAsync("my", 2, abandon.Token), late.LockAsync("other", 2, abandon.Token)];
        await LocalCluster.WaitUntilAsync("both calls wait", paused, async () =>
            (await Scrape.ReadAsync(paused.MetricsUrl))["etcd_debugging_mvcc_watcher_total"] == 4);
        await paused.Process!.SuspendAsync();
        await abandon.CancelAsync();
        await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(abandoned));

        await client.Leases.LeaseRevokeAsync(new() { ID = 1 });
        var held = await client.LockAsync("my", 2);
        await paused.Process.ResumeAsync();

        // The call that was not repeated shows when the cleanup has come.
        await client.WaitForKeysAsync(0, "other/");
        await paused.Process.TerminateAsync();
        Assert.Single((await client.Kv.RangeAsync(new() { Key = held.Key })).Kvs);
    }

    [Fact]
    public async Task Canceling_a_repeated_call_removes_it_from_the_queue()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1, 2);
        await client.LockAsync("my", 1);
        var earlier = await client.Kv.PutAsync(new() { Key = Bytes("my/2"), Lease = 2 });
        using var cancellation = new CancellationTokenSource();
        var repeated = client.LockAsync("my", 2, cancellation.Token);
        await Until.TrueAsync("the call has its place", async () =>
            (await client.Kv.RangeAsync(new() { Key = Bytes("my/2") })).Kvs[0].ModRevision > earlier.Header.Revision);

        await cancellation.CancelAsync();

        await Assert.ThrowsAsync<RpcException>(() => repeated);
        await client.WaitForKeysAsync(1, "my/");
    }

    [Fact]
    public async Task Errors_match_etcd()
    {
        var cluster = await empty.GetAsync();
        var client = new Client(cluster, 0);

        foreach (var lease in (long[])[12345, -1])
        {
            var unknown = await Assert.ThrowsAsync<RpcException>(() => client.LockAsync("my", lease));
            Assert.Equal(new Status(StatusCode.Unknown, "etcdserver: requested lease not found"), Bare(unknown));
        }

        var keyless = await Assert.ThrowsAsync<RpcException>(() => client.Locks.UnlockAsync(new UnlockRequest()).ResponseAsync);
        Assert.Equal(new Status(StatusCode.Unknown, "etcdserver: key is not provided"), Bare(keyless));
        Assert.Equal(1, (await client.Locks.UnlockAsync(new UnlockRequest { Key = Bytes("nothing") })).Header.Revision);
    }

    [Fact]
    public async Task Grants_a_one_minute_lease_if_the_request_has_no_lease()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);

        var key = (await client.LockAsync("", 0)).Key;

        var pair = (await client.Kv.RangeAsync(new RangeRequest { Key = key })).Kvs.Single();
        Assert.Equal($"/{pair.Lease:x}", key.ToStringUtf8());
        Assert.Equal(60, (await client.Leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = pair.Lease })).GrantedTTL);
    }

    [Fact]
    public async Task Locking_again_with_the_same_lease_returns_the_same_lock()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1);

        var held = await client.LockAsync("my", 1);
        var again = await client.LockAsync("my", 1);
        Assert.Equal("my/1", again.Key.ToStringUtf8());
        Assert.Equal(held.Header.Revision, (await client.Kv.RangeAsync(new() { Key = held.Key })).Kvs.Single().CreateRevision);
    }

    [Fact]
    public async Task Clients_of_a_stopping_member_keep_their_positions_in_the_queue()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1, 2);
        var held = await client.LockAsync("my", 1);
        var waiting = new Client(cluster, 1).LockAsync("my", 2);
        await client.WaitForKeysAsync(2, "my/");

        Assert.Equal(0, await cluster.Members[1].Process!.TerminateAsync());
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => waiting)).StatusCode);
        var again = new Client(cluster, 2).LockAsync("my", 2);
        await client.Locks.UnlockAsync(new UnlockRequest { Key = held.Key });

        Assert.Equal("my/2", (await again).Key.ToStringUtf8());
        Assert.Equal(3, (await client.Kv.RangeAsync(new RangeRequest { Key = Bytes("my/2") })).Kvs.Single().CreateRevision);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_Lock_service_interoperates_with_etcdctl_lock()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var client = new Client(cluster, 0);
        await GrantAsync(client, 1);
        var held = await client.LockAsync("my", 1);
        var folder = Path.Combine(cluster.Folder, "folder");

        // mkdir fails if another client holds the lock.
        var script = $"mkdir {folder} || exit 9; etcdctl --endpoints={cluster.Members[0].ClientUrl["http://".Length..]} get nothing; rmdir "
            + $"{folder}; echo was inside";
        var commands = Enumerable.Range(0, 4)
            .Select(i => Etcdctl.TryAsync(cluster.Members[i % 3].ClientUrl, "lock", "my", "--", "sh", "-c", script))
            .ToList();
        await client.WaitForKeysAsync(5, "my/");
        Assert.False(Directory.Exists(folder));
        Assert.DoesNotContain(commands, command => command.IsCompleted);
        await client.Locks.UnlockAsync(new UnlockRequest { Key = held.Key });

        foreach (var command in await Task.WhenAll(commands))
        {
            Assert.Equal((0, "was inside\n"), command);
        }
    }

    private static async Task GrantAsync(Client client, params long[] leases)
    {
        foreach (var lease in leases)
        {
            await client.Leases.LeaseGrantAsync(new LeaseGrantRequest { ID = lease, TTL = 600 });
        }
    }

    private static Status Bare(RpcException rejection) => new(rejection.StatusCode, rejection.Status.Detail);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private sealed class Client(LocalCluster cluster, int member)
    {
        public LockClient Locks { get; } = new(cluster.GetChannel(cluster.Members[member]));

        public Lease.LeaseClient Leases { get; } = new(cluster.GetChannel(cluster.Members[member]));

        public KV.KVClient Kv { get; } = new(cluster.GetChannel(cluster.Members[member]));

        public Task<LockResponse> LockAsync(string name, long lease, CancellationToken cancellation = default) =>
            Locks.LockAsync(new LockRequest { Name = Bytes(name), Lease = lease }, cancellationToken: cancellation).ResponseAsync;

        public Task WaitForKeysAsync(long count, string prefix) => LocalCluster.WaitUntilAsync(
            $"there are {count} keys {prefix}",
            cluster.Members[member],
            async () => (await Kv.RangeAsync(
                new RangeRequest { Key = Bytes(prefix), RangeEnd = Bytes(prefix[..^1] + (char)(prefix[^1] + 1)) })).Count == count);
    }
}
