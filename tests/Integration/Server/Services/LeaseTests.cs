// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

/// <summary>Verifies that leases expire, survive a leader failure and can be renewed concurrently.</summary>
public sealed class LeaseTests
{
    private const string SmallMemory = "--memory-limit=128Mi";
    private const int Renewals = 1000;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_renewed_lease_survives_a_leader_failure_and_expires_without_renewals()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var (kv, leases) = (new KV.KVClient(cluster.GetChannel(follower)), new Lease.LeaseClient(cluster.GetChannel(follower)));
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 3 }, cancellationToken: Stop)).ID;
        var key = ByteString.CopyFromUtf8("a");
        await kv.PutAsync(new() { Key = key, Lease = lease }, cancellationToken: Stop);
        await leader.Process!.KillAsync();

        await LocalCluster.WaitUntilAsync("a new leader renews the lease", follower, async () =>
        {
            using var stream = leases.LeaseKeepAlive(deadline: DateTime.UtcNow.AddSeconds(5), cancellationToken: Stop);
            await stream.RequestStream.WriteAsync(new() { ID = lease }, Stop);
            return await stream.ResponseStream.MoveNext(Stop) && stream.ResponseStream.Current.TTL == 3;
        });
        Assert.Equal(
            key, Assert.Single((await leases.LeaseTimeToLiveAsync(new() { ID = lease, Keys = true }, cancellationToken: Stop)).Keys));
        await LocalCluster.WaitUntilAsync("the lease has expired", follower, async () =>
            (await kv.RangeAsync(new() { Key = key }, cancellationToken: Stop)).Count == 0);
        Assert.Equal(-1, (await leases.LeaseTimeToLiveAsync(new() { ID = lease }, cancellationToken: Stop)).TTL);
        Assert.Empty((await leases.LeaseLeasesAsync(new(), cancellationToken: Stop)).Leases);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Revoking_a_large_lease_through_a_follower_returns_after_all_keys_have_been_deleted()
    {
        await using var cluster = await LocalCluster.StartAsync(3, SmallMemory);
        var leader = await cluster.WaitForLeaderAsync();
        var channel = cluster.GetChannel(cluster.Members.First(member => member != leader));
        var lease = await GrantLargeLeaseAsync(channel);

        var revoked = await new Lease.LeaseClient(channel).LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Stop);

        var all = new RangeRequest { Key = GetLongKey(0), RangeEnd = GetLongKey(9_999), Revision = revoked.Header.Revision };
        Assert.Equal(0, (await new KV.KVClient(channel).RangeAsync(all, cancellationToken: Stop)).Count);
    }

    [Fact]
    public async Task A_revocation_that_has_deleted_keys_continues_after_the_client_cancels()
    {
        await using var cluster = await LocalCluster.StartAsync(1, SmallMemory);
        var member = cluster.Members[0];
        var leases = new Lease.LeaseClient(cluster.GetChannel(member));
        var lease = await GrantLargeLeaseAsync(cluster.GetChannel(member));

        using var watch = new Watch.WatchClient(cluster.GetChannel(member)).Watch(cancellationToken: Stop);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = GetLongKey(0) } }, Stop);
        Assert.True(await watch.ResponseStream.MoveNext(Stop));
        using (leases.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Stop))
        {
            // Disposing of the call cancels it as soon as the first key has been deleted.
            Assert.True(await watch.ResponseStream.MoveNext(Stop));
        }

        await LocalCluster.WaitUntilAsync("the lease has been revoked", member, async () =>
            (await leases.LeaseTimeToLiveAsync(new() { ID = lease }, cancellationToken: Stop)).TTL == -1);
    }

    [Fact]
    public async Task Responds_to_renewals_on_a_stream_in_order()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leases = new Lease.LeaseClient(cluster.GetChannel(cluster.Members[1]));
        var lease = (await leases.LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Stop)).ID;
        using var stream = leases.LeaseKeepAlive(cancellationToken: Stop);
        var sending = Task.Run(async () =>
        {
            for (var number = 1; number <= Renewals; number++)
            {
                await stream.RequestStream.WriteAsync(new() { ID = number % 10 == 0 ? lease : number }, Stop);
            }

            await stream.RequestStream.CompleteAsync();
        }, Stop);
        for (var number = 1; number <= Renewals; number++)
        {
            Assert.True(await stream.ResponseStream.MoveNext(Stop));
            var response = stream.ResponseStream.Current;
            Assert.Equal(number % 10 == 0 ? (lease, 60) : (number, 0), (response.ID, response.TTL));
        }

        Assert.False(await stream.ResponseStream.MoveNext(Stop));
        await sending;
    }

    /// <summary>
    /// If the server processed the renewals sequentially, each would need its own ReadIndex round. Without a quorum, all of them must be
    /// pending at the same time.
    /// </summary>
    [Fact]
    public async Task Serves_renewals_on_a_stream_concurrently()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var leases = new Lease.LeaseClient(cluster.GetChannel(leader));
        foreach (var other in cluster.Members.Where(member => member != leader)) await other.Process!.SuspendAsync();
        var before = await ReadsAsync();
        using var stream = leases.LeaseKeepAlive(cancellationToken: Stop);
        for (var number = 1; number <= 100; number++)
        {
            await stream.RequestStream.WriteAsync(new() { ID = number }, Stop);
        }

        await LocalCluster.WaitUntilAsync("all renewals have requested a read", leader, async () => await ReadsAsync() >= before + 100);

        async Task<double> ReadsAsync()
        {
            using var http = new HttpClient();
            var line = (await http.GetStringAsync(new Uri(leader.MetricsUrl + "/metrics"), Stop)).Split('\n')
                .First(static line => line.StartsWith("raft_server_linearizable_reads_total", StringComparison.Ordinal));
            return double.Parse(line.Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Etcdctl_grants_lists_renews_and_revokes_leases()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var id = (await Etcdctl.RunAsync(cluster.Endpoints, "lease", "grant", "100")).Split(' ')[1];
        await Etcdctl.RunAsync(cluster.Endpoints, "put", "--lease", id, "a", "1");
        Assert.Contains(id, await Etcdctl.RunAsync(cluster.Endpoints, "lease", "list"), StringComparison.Ordinal);
        Assert.Contains(
            "keepalived with TTL(100)", await Etcdctl.RunAsync(cluster.Endpoints, "lease", "keep-alive", "--once", id),
            StringComparison.Ordinal);
        Assert.Contains(
            "attached keys([a])", await Etcdctl.RunAsync(cluster.Endpoints, "lease", "timetolive", "--keys", id), StringComparison.Ordinal);
        await Etcdctl.RunAsync(cluster.Endpoints, "lease", "revoke", id);
        Assert.Equal("", await Etcdctl.RunAsync(cluster.Endpoints, "get", "a"));
    }

    /// <summary>Grants a lease that needs about 20 batches with <see cref="SmallMemory"/>. Long keys make the batches small.</summary>
    private static async Task<long> GrantLargeLeaseAsync(ChannelBase channel)
    {
        var lease = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 3600 }, cancellationToken: Stop)).ID;
        foreach (var keys in Enumerable.Range(0, 2_000).Select(GetLongKey).Chunk(100))
        {
            var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = key, Lease = lease } });
            await new KV.KVClient(channel).TxnAsync(new() { Success = { puts } }, cancellationToken: Stop);
        }

        return lease;
    }

    private static ByteString GetLongKey(int number) => ByteString.CopyFromUtf8($"{number:D4}".PadRight(8_000));
}
