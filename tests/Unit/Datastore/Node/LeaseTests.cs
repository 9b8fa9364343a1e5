// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class LeaseTests
{
    private const int TicksPerSecond = 10;
    private const int KeysPerBatch = 2_000;
    private const int LargeLeaseBatches = 3;

    [Fact]
    public void All_members_delete_the_keys_of_a_lease_when_it_expires()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 5);
        cluster.Complete(PutWithLease(cluster.Follower, "a", 7));
        cluster.Tick((5 * TicksPerSecond) + 1);
        Assert.Equal("1", cluster.Leader.Get("a")); // the first tick can follow the grant at once, and the second one soon after
        cluster.Tick();
        Assert.All(cluster.Running, member => Assert.Null(member.Get("a")));
        Assert.Equal(-1, cluster.Complete(TimeToLive(cluster.Leader, 7)).TTL);
        cluster.AssertSameState();
    }

    [Theory]
    [InlineData(100 << 20, 1)]
    [InlineData(1 << 20, LargeLeaseBatches)]
    public void A_lease_expires_in_one_revision_unless_its_keys_exceed_the_memory_bound(int bytesMax, int revisions)
    {
        var cluster = new TestCluster(configure: options => options with { WriteBytesMax = bytesMax }).Elect();
        GrantLargeLease(cluster, 7, ttl: 2);
        var revision = cluster.Leader.Node.Store.Revision;

        cluster.TickUntil(() => cluster.Complete(TimeToLive(cluster.Leader, 7)).TTL == -1);
        Assert.Equal(revision + revisions, cluster.Leader.Node.Store.Revision);
        Assert.Null(cluster.Leader.Get("0"));
        cluster.Tick(2);
        cluster.AssertSameState();
    }

    [Fact]
    public void A_lease_ID_that_is_reused_while_the_leader_measures_the_expired_lease_is_not_revoked()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 2);
        var background = cluster.Leader.BackgroundQueue = [];
        cluster.TickUntil(() => background.Count > 0);
        cluster.Complete(cluster.Leader.Node.ProposeAsync(new Command { LeaseRevoke = new() { ID = 7 } }));
        Grant(cluster, 7, ttl: 60);

        background.Dequeue()();
        cluster.Tick(2);

        Assert.Equal(60, cluster.Complete(Renew(cluster.Leader, 7)).TTL);
    }

    [Fact]
    public void The_leader_takes_a_forwarded_renewal_without_a_caller_for_an_anonymous_one()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 60);
        EnableAuthentication(cluster);

        var renewal = cluster.Leader.Node.HandleForwardedAsync(new() { LeaseKeepAlive = new() { ID = 7 } });

        var rejection = Assert.Throws<CommandRejectedException>(() => cluster.Complete(renewal));
        Assert.Equal(AuthError.UserEmpty, rejection.Error);
    }

    [Fact]
    public void A_probe_of_renewals_needs_no_user()
    {
        var cluster = new TestCluster().Elect();
        EnableAuthentication(cluster);

        var probe = cluster.Follower.Node.ProbeRenewalsAsync();
        cluster.TickUntil(() => probe.IsCompleted);

        Assert.Null(probe.Exception);
    }

    [Fact]
    public void A_slow_revocation_and_the_writes_behind_it_do_not_time_out()
    {
        var cluster = new TestCluster().Elect();
        GrantLargeLease(cluster, 7, ttl: 600);
        var background = cluster.Leader.BackgroundQueue = [];
        var revoke = cluster.Leader.Node.ProposeAsync(new Command { LeaseRevoke = new() { ID = 7 } });
        var put = cluster.Leader.Put("a", "1");

        cluster.Tick(30 * TicksPerSecond);
        background.Dequeue()();

        Assert.Null(cluster.Complete(revoke).Error);
        Assert.Null(cluster.Complete(put).Error);
    }

    [Fact]
    public void A_backlog_of_expired_leases_does_not_starve_a_batched_revocation()
    {
        const int Large = 100;
        var cluster = new TestCluster(members: 1, configure: options => options with { LeasesRevokedPerSecond = 20 }).Elect();
        GrantLargeLease(cluster, Large, ttl: 60);
        foreach (var lease in Enumerable.Range(1, 40))
            GrantWithKeys(cluster, lease, ttl: 2, keys: 10);
        var keys = CountKeys(cluster.Leader);
        cluster.TickUntil(() => CountKeys(cluster.Leader) < keys);
        RevokeFirstBatch(cluster, Large);

        cluster.TickUntil(() => cluster.Complete(TimeToLive(cluster.Leader, Large)).TTL < 0);

        Assert.NotEqual(0, CountKeys(cluster.Leader));
    }

    [Fact]
    public void A_lease_cannot_be_renewed_after_the_first_batch_of_its_revocation()
    {
        var cluster = new TestCluster().Elect();
        GrantLargeLease(cluster, 7, ttl: 60);

        RevokeFirstBatch(cluster, 7);

        Assert.Equal(0, cluster.Complete(Renew(cluster.Leader, 7)).TTL);
        var lease = cluster.Complete(TimeToLive(cluster.Leader, 7));
        Assert.Equal((0, 60), (lease.TTL, lease.GrantedTTL));
    }

    [Fact]
    public void A_longer_heartbeat_revokes_more_batches_per_tick()
    {
        var cluster = new TestCluster(configure: options => options with { TickMs = 500 }).Elect();
        GrantLargeLease(cluster, 7, ttl: 3600);
        RevokeFirstBatch(cluster, 7);

        cluster.Tick();

        Assert.Equal(0, CountKeys(cluster.Leader));
    }

    [Fact]
    public void A_new_leader_completes_a_batched_revocation()
    {
        var cluster = new TestCluster().Elect();
        GrantLargeLease(cluster, 7, ttl: 3600);
        RevokeFirstBatch(cluster, 7);

        var transfer = cluster[1].Node.TransferLeadershipAsync(cluster[2].Id);
        cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);
        cluster.Tick(TicksPerSecond);

        Assert.All(cluster.Running, member => Assert.Equal(0, CountKeys(member)));
    }

    [Fact]
    public void A_batched_revocation_continues_after_all_members_have_restarted()
    {
        var cluster = new TestCluster().Elect();
        GrantLargeLease(cluster, 7, ttl: 3600);
        RevokeFirstBatch(cluster, 7);

        foreach (var member in cluster.Running.ToList())
        {
            // Without a flush, the member would replay the first batch instead of loading the lease from the store.
            Assert.True(member.State.FlushAsync().IsCompletedSuccessfully);
            member.Restart();
        }

        cluster.Tick(5 * TicksPerSecond);

        Assert.All(cluster.Running, member => Assert.Equal(0, CountKeys(member)));
    }

    [Fact]
    public void A_lease_can_be_renewed_through_any_member()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 2);
        cluster.Complete(PutWithLease(cluster.Leader, "a", 7));
        for (var round = 0; round < 20; round++)
        {
            cluster.Tick(15);
            Assert.Equal(2, cluster.Complete(Renew(round % 2 == 0 ? cluster.Leader : cluster.Follower, 7)).TTL);
        }

        Assert.Equal("1", cluster.Leader.Get("a"));
        cluster.Tick((2 * TicksPerSecond) + 2);
        Assert.Null(cluster.Leader.Get("a"));
    }

    [Fact]
    public void Renewing_or_querying_an_unknown_lease_returns_a_sentinel_TTL_instead_of_an_error()
    {
        var cluster = new TestCluster().Elect();
        var renewal = cluster.Complete(Renew(cluster.Follower, 9));
        Assert.Equal((9, 0), (renewal.ID, renewal.TTL));
        var timeToLive = cluster.Complete(TimeToLive(cluster.Follower, 9));
        Assert.Equal((9, -1), (timeToLive.ID, timeToLive.TTL));
    }

    [Fact]
    public void Every_member_returns_the_remaining_TTL()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 60);
        cluster.Tick(95);
        foreach (var member in cluster.Running)
        {
            var lease = cluster.Complete(TimeToLive(member, 7));
            Assert.Equal((50, 60), (lease.TTL, lease.GrantedTTL));
        }
    }

    [Fact]
    public void Below_cluster_version_7_a_transfer_resets_the_TTL_of_all_leases()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 5);
        cluster.Tick(40);
        var transfer = cluster[1].Node.TransferLeadershipAsync(cluster[2].Id);
        cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);
        cluster.Tick(48);
        Assert.Equal(0, cluster.Complete(TimeToLive(cluster[2], 7)).TTL);
        cluster.Tick(5);
        Assert.Equal(-1, cluster.Complete(TimeToLive(cluster[2], 7)).TTL);
    }

    [Fact]
    public void An_isolated_leader_neither_expires_nor_renews_leases()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 2);
        cluster.Complete(PutWithLease(cluster.Leader, "a", 7));
        cluster.Network.Isolate(cluster[1].Id);
        var renewal = Renew(cluster[1], 7);
        cluster.TickUntil(() => cluster.Running.Any(member => member != cluster[1] && member.Status.IsLeader));
        for (var round = 0; round < 5; round++)
        {
            cluster.Complete(Renew(cluster.Leader, 7));
            cluster.Tick(10);
        }

        Assert.False(renewal.IsCompletedSuccessfully);
        cluster.Network.Heal();
        cluster.Complete(Renew(cluster.Leader, 7));
        cluster.Tick(5);
        Assert.All(cluster.Running, member => Assert.Equal("1", member.Get("a")));
        cluster.AssertSameState();
    }

    [Theory]
    [InlineData(100, new[] { 32, 29, 26, 23, 20 })]
    [InlineData(500, new[] { 20, 5, 0, 0, 0 })]
    public void Leases_expire_at_a_limited_rate_per_second_whatever_the_heartbeat(int tickMs, int[] expected)
    {
        var cluster = new TestCluster(configure: options => options with { LeasesRevokedPerSecond = 30, TickMs = tickMs }).Elect();
        for (var lease = 1; lease <= 35; lease++)
        {
            Grant(cluster, lease, ttl: 2);
            cluster.Complete(PutWithLease(cluster.Leader, $"{lease}", lease));
        }

        cluster.Tick((2000 / tickMs) + 1);
        var remaining = new List<int>();
        for (var tick = 0; tick < 5; tick++)
        {
            cluster.Tick();
            remaining.Add(Enumerable.Range(1, 35).Count(lease => cluster.Leader.Get($"{lease}") is not null));
        }

        Assert.Equal(expected, remaining);
    }

    [Fact]
    public void Leases_survive_a_restart_of_all_members()
    {
        var cluster = new TestCluster().Elect();
        Grant(cluster, 7, ttl: 5);
        cluster.Complete(PutWithLease(cluster.Leader, "a", 7));
        foreach (var member in cluster.Running.ToList())
            member.Restart();

        cluster.Elect();
        Assert.Equal(5, cluster.Complete(TimeToLive(cluster.Follower, 7)).TTL);
        cluster.Tick((5 * TicksPerSecond) + 2);
        Assert.Null(cluster.Leader.Get("a"));
    }

    private static void Grant(TestCluster cluster, long id, long ttl) => Assert.Null(
        cluster.Complete(cluster.Leader.Node.ProposeAsync(new Command { LeaseGrant = new() { ID = id, TTL = ttl } })).Error);

    private static Task<KeyValue.CommandResult> PutWithLease(TestMember member, string key, long lease) => member.Node.ProposeAsync(
        new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("1"), Lease = lease } });

    private static Task<LeaseKeepAliveResponse> Renew(TestMember member, long id) =>
        member.Node.RenewLeaseAsync(new LeaseKeepAliveRequest { ID = id }, renewer: new());

    private static Task<LeaseTimeToLiveResponse> TimeToLive(TestMember member, long id) => member.Node.LeaseTimeToLiveAsync(id);

    private static void EnableAuthentication(TestCluster cluster)
    {
        var node = cluster.Leader.Node;
        cluster.Complete(node.ProposeAsync(new Command { AuthUserAdd = new() { Name = "root" } }));
        cluster.Complete(node.ProposeAsync(new Command { AuthUserGrantRole = new() { User = "root", Role = "root" } }));
        cluster.Complete(node.ProposeAsync(new Command { AuthEnable = new() }));
        Assert.True(node.Store.Auth.IsEnabled);
    }

    private static void GrantLargeLease(TestCluster cluster, long lease, long ttl) =>
        GrantWithKeys(cluster, lease, ttl, LargeLeaseBatches * KeysPerBatch);

    private static void GrantWithKeys(TestCluster cluster, long lease, long ttl, int keys)
    {
        Grant(cluster, lease, ttl);
        var puts = Enumerable.Range(0, keys)
            .Select(i => new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8($"{lease}/{i}"), Lease = lease } });
        cluster.Complete(cluster.Leader.Node.ProposeAsync(new Command { Txn = new TxnRequest { Success = { puts } } }));
    }

    private static void RevokeFirstBatch(TestCluster cluster, long lease)
    {
        using var view = cluster.Leader.Node.Store.OpenView();
        var revocation = new Command { LeaseRevoke = new() { ID = lease } };
        cluster.Complete(cluster.Leader.Node.ProposeAsync(revocation, LeaseRevocation.Fit(view, revocation, new(Bytes: 0))));
    }

    private static long CountKeys(TestMember member)
    {
        using var view = member.Node.Store.OpenView();
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("0"), RangeEnd = ByteString.CopyFromUtf8("9"), CountOnly = true };
        return view.Range(all).Response!.Count;
    }
}
