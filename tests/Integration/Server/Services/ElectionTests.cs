// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using ElectionClient = Raft.Protocol.Etcd.Elections.Election.ElectionClient;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Server.Tests.Services;

/// <summary>Tests the v3electionpb.Election service. Its errors match etcd 3.4 and 3.5.</summary>
public sealed class ElectionTests(EmptyCluster empty)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_next_candidate_wins_when_the_leader_resigns()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (first, second) = (Elections(cluster, 0), Elections(cluster, 1));
        await GrantAsync(cluster, 300, 301);

        var leader = await first.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 300, Value = Bytes("v1") });
        Assert.Equal(new LeaderKey { Name = Bytes("race"), Key = Bytes("race/12c"), Rev = 2, Lease = 300 }, leader.Leader);
        Assert.Equal(2, leader.Header.Revision);
        var next = second.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 301, Value = Bytes("w1") }).ResponseAsync;
        await WaitForKeysAsync(cluster, 2, "race/");

        Assert.Equal(4, (await second.ProclaimAsync(new ProclaimRequest { Leader = leader.Leader, Value = Bytes("v2") })).Header.Revision);
        var leaderResponse = await second.LeaderAsync(new LeaderRequest { Name = Bytes("race") });
        Assert.Equal(
            new Pair { Key = Bytes("race/12c"), CreateRevision = 2, ModRevision = 4, Version = 2, Value = Bytes("v2"), Lease = 300 },
            leaderResponse.Kv);
        Assert.False(next.IsCompleted);

        Assert.Equal(5, (await first.ResignAsync(new ResignRequest { Leader = leader.Leader })).Header.Revision);
        Assert.Equal(new LeaderKey { Name = Bytes("race"), Key = Bytes("race/12d"), Rev = 3, Lease = 301 }, (await next).Leader);
        Assert.Equal(3, (await next).Header.Revision);
        Assert.Equal("w1", (await first.LeaderAsync(new LeaderRequest { Name = Bytes("race") })).Kv.Value.ToStringUtf8());
        Assert.Equal(5, (await first.ResignAsync(new ResignRequest { Leader = leader.Leader })).Header.Revision);
        await AssertRejectedAsync(
            "election: not leader", first.ProclaimAsync(new ProclaimRequest { Leader = leader.Leader, Value = Bytes("v3") }));
    }

    [Fact]
    public async Task Campaigning_again_only_changes_the_proclaimed_value()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var elections = Elections(cluster, 0);
        await GrantAsync(cluster, 1);
        CampaignRequest Campaign(string value) => new() { Name = Bytes("race"), Lease = 1, Value = Bytes(value) };

        var leader = await elections.CampaignAsync(Campaign("v1"));
        Assert.Equal(leader.Leader, (await elections.CampaignAsync(Campaign("v1"))).Leader);
        Assert.Equal(leader.Leader, (await elections.CampaignAsync(Campaign("v2"))).Leader);

        var leaderResponse = await elections.LeaderAsync(new LeaderRequest { Name = Bytes("race") });
        Assert.Equal(("v2", 2), (leaderResponse.Kv.Value.ToStringUtf8(), leaderResponse.Kv.CreateRevision));
    }

    [Fact]
    public async Task Observers_receive_the_proclamations_of_all_leaders()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var elections = Elections(cluster, 0);
        await GrantAsync(cluster, 1, 2);
        using var limit = new CancellationTokenSource(Timeout);
        using var observing = Elections(cluster, 2).Observe(new LeaderRequest { Name = Bytes("race") }, cancellationToken: limit.Token);
        var observed = observing.ResponseStream;

        // The observer receives the first leader's value whether it subscribes before or after the campaign.
        var first = (await elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 1, Value = Bytes("v1") })).Leader;
        Assert.Equal(("race/1", "v1"), await NextAsync(observed, limit.Token));
        Assert.True(observed.Current.Header.Revision >= first.Rev);
        var next = elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 2, Value = Bytes("w1") }).ResponseAsync;
        await WaitForKeysAsync(cluster, 2, "race/");
        var proclaimed = await elections.ProclaimAsync(new ProclaimRequest { Leader = first, Value = Bytes("v2") });
        Assert.Equal(("race/1", "v2"), await NextAsync(observed, limit.Token));
        Assert.Equal(proclaimed.Header.Revision, observed.Current.Header.Revision);

        // A leader loses leadership when its lease is revoked.
        await new Lease.LeaseClient(cluster.GetChannel(cluster.Members[0])).LeaseRevokeAsync(new LeaseRevokeRequest { ID = 1 });
        Assert.Equal("race/2", (await next).Leader.Key.ToStringUtf8());
        Assert.Equal(("race/2", "w1"), await NextAsync(observed, limit.Token));
        await elections.ResignAsync(new ResignRequest { Leader = (await next).Leader });
        await elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 2, Value = Bytes("w2") });
        Assert.Equal(("race/2", "w2"), await NextAsync(observed, limit.Token));
    }

    [Fact]
    public async Task Canceling_a_campaign_or_revoking_its_lease_withdraws_the_candidate()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var elections = Elections(cluster, 0);
        await GrantAsync(cluster, 1, 2, 3);
        await elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 1 });
        using var cancellation = new CancellationTokenSource();
        var expiring = elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 2 });
        var canceled = elections.CampaignAsync(
            new CampaignRequest { Name = Bytes("race"), Lease = 3 }, cancellationToken: cancellation.Token);
        await WaitForKeysAsync(cluster, 3, "race/");

        await cancellation.CancelAsync();
        Assert.Equal(StatusCode.Cancelled, (await Assert.ThrowsAsync<RpcException>(() => canceled.ResponseAsync)).StatusCode);
        await WaitForKeysAsync(cluster, 2, "race/");
        await new Lease.LeaseClient(cluster.GetChannel(cluster.Members[0])).LeaseRevokeAsync(new LeaseRevokeRequest { ID = 2 });
        await AssertRejectedAsync("election: not leader", expiring);
    }

    [Fact]
    public async Task Errors_match_etcd()
    {
        var cluster = await empty.GetAsync();
        var elections = Elections(cluster, 0);
        var wrong = new LeaderKey { Name = Bytes("race"), Key = Bytes("race/5"), Rev = 99, Lease = 5 };

        await AssertRejectedAsync(
            "etcdserver: requested lease not found", elections.CampaignAsync(new CampaignRequest { Name = Bytes("race"), Lease = 77 }));
        await AssertRejectedAsync("election: no leader", elections.LeaderAsync(new LeaderRequest { Name = Bytes("race") }));
        await AssertRejectedAsync("\"leader\" field must be provided", elections.ProclaimAsync(new ProclaimRequest()));
        await AssertRejectedAsync("\"leader\" field must be provided", elections.ResignAsync(new ResignRequest()));
        await AssertRejectedAsync("election: not leader", elections.ProclaimAsync(new ProclaimRequest { Leader = wrong }));
        await AssertRejectedAsync(
            "etcdserver: key is not provided", elections.ProclaimAsync(new ProclaimRequest { Leader = new LeaderKey() }));
        await AssertRejectedAsync("etcdserver: key is not provided", elections.ResignAsync(new ResignRequest { Leader = new LeaderKey() }));
        Assert.Equal(1, (await elections.ResignAsync(new ResignRequest { Leader = wrong })).Header.Revision);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_Election_service_interoperates_with_etcdctl_elect()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var elections = Elections(cluster, 0);
        await GrantAsync(cluster, 1);
        using var candidate = EtcdctlProcess.Start(cluster.Endpoints, "elect", "race", "from etcdctl");
        Assert.StartsWith("race/", await candidate.ReadLineAsync(), StringComparison.Ordinal);
        Assert.Equal("from etcdctl", await candidate.ReadLineAsync());
        using var listener = EtcdctlProcess.Start(cluster.Endpoints, "elect", "--listen", "race");
        Assert.StartsWith("race/", await listener.ReadLineAsync(), StringComparison.Ordinal);
        Assert.Equal("from etcdctl", await listener.ReadLineAsync());

        var next = elections.CampaignAsync(
            new CampaignRequest { Name = Bytes("race"), Lease = 1, Value = Bytes("from the service") }).ResponseAsync;
        await WaitForKeysAsync(cluster, 2, "race/");
        Assert.False(next.IsCompleted);
        await candidate.InterruptAsync();

        Assert.Equal("race/1", (await next).Leader.Key.ToStringUtf8());
        Assert.Equal("race/1", await listener.ReadLineAsync());
        Assert.Equal("from the service", await listener.ReadLineAsync());
    }

    private static async Task<(string Key, string Value)> NextAsync(IAsyncStreamReader<LeaderResponse> observed, CancellationToken limit)
    {
        Assert.True(await observed.MoveNext(limit));
        return (observed.Current.Kv.Key.ToStringUtf8(), observed.Current.Kv.Value.ToStringUtf8());
    }

    private static async Task AssertRejectedAsync<TResponse>(string text, AsyncUnaryCall<TResponse> call)
    {
        var rejection = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal((StatusCode.Unknown, text), (rejection.StatusCode, rejection.Status.Detail));
    }

    private static async Task GrantAsync(LocalCluster cluster, params long[] leases)
    {
        var client = new Lease.LeaseClient(cluster.GetChannel(cluster.Members[0]));
        foreach (var lease in leases)
        {
            await client.LeaseGrantAsync(new LeaseGrantRequest { ID = lease, TTL = 600 });
        }
    }

    private static Task WaitForKeysAsync(LocalCluster cluster, long count, string prefix)
    {
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        return LocalCluster.WaitUntilAsync(
            $"there are {count} keys {prefix}",
            cluster.Members[0],
            async () => (await kv.RangeAsync(
                new RangeRequest { Key = Bytes(prefix), RangeEnd = Bytes(prefix[..^1] + (char)(prefix[^1] + 1)) })).Count == count);
    }

    private static ElectionClient Elections(LocalCluster cluster, int member) => new(cluster.GetChannel(cluster.Members[member]));

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
