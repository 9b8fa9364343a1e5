// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class LeaseHandoverTests
{
    private const int TicksPerSecond = 10;

    private readonly TestCluster _cluster = new TestCluster().Elect();

    [Fact]
    public void A_lease_expires_although_the_leadership_is_transferred_more_often_than_its_TTL()
    {
        Grant(7, ttl: 60);
        foreach (var (successor, remaining) in new[] { (2UL, 40), (3UL, 20) })
        {
            _cluster.Tick(20 * TicksPerSecond);
            Transfer(successor);
            Assert.Equal(remaining, Remaining(7));
        }

        _cluster.Tick(20 * TicksPerSecond);
        Assert.Equal(0, Remaining(7));
        _cluster.Tick(3);
        Assert.Equal(-1, Remaining(7));
    }

    [Fact]
    public void A_holder_gets_five_seconds_to_reconnect_but_no_more_than_its_TTL()
    {
        Grant(7, ttl: 60);
        _cluster.Tick(58 * TicksPerSecond);
        Grant(8, ttl: 3);
        _cluster.Tick(TicksPerSecond);

        Transfer(2);

        Assert.Equal((5, 3), (Remaining(7), Remaining(8)));
    }

    [Fact]
    public void A_leader_hands_over_all_ages_before_it_shuts_down()
    {
        const int Leases = 20_001;
        foreach (var ids in Enumerable.Range(1, Leases).Chunk(5_000))
        {
            var grants = ids.Select(id => _cluster.Leader.Node.ProposeAsync(new() { LeaseGrant = new() { ID = id, TTL = 60 } }));
            _cluster.Complete(Task.WhenAll(grants));
        }

        _cluster.Tick(20 * TicksPerSecond);

        var stopping = _cluster[1].Node.ResignAsync();
        _cluster.Settle();

        Assert.True(stopping.IsCompletedSuccessfully);
        Assert.Equal((40, 40), (Remaining(1), Remaining(Leases)));
    }

    [Fact]
    public void An_unplanned_election_resets_the_TTL()
    {
        Grant(7, ttl: 60);
        _cluster.Tick(20 * TicksPerSecond);

        _cluster.Network.Isolate(_cluster[1].Id);
        _cluster.TickUntil(() => _cluster[2].Status.IsLeader || _cluster[3].Status.IsLeader);
        _cluster.Network.Heal();
        _cluster.Tick(5);

        Assert.InRange(Remaining(7), 59, 60);
    }

    [Theory]
    [InlineData("nothing", 10)]
    [InlineData("a renewal", 60)]
    [InlineData("a new lease with the same ID", 60)]
    [InlineData("another leader", 60)]
    public void A_late_age_counts_only_if_nothing_can_have_outdated_it(string since, int remaining)
    {
        Grant(7, ttl: 60);
        var status = _cluster.Leader.Status.Consensus;
        var ages = new LeaseAges { Term = status.Term.Value, AppliedIndex = status.Applied.Value, Ids = { 7 }, RemainingMs = { 10_000 } };
        Transfer(2);
        switch (since)
        {
            case "a renewal":
                _cluster.Complete(_cluster.Leader.Node.RenewLeaseAsync(new() { ID = 7 }, renewer: new()));
                break;
            case "a new lease with the same ID":
                _cluster.Complete(_cluster.Leader.Node.ProposeAsync(new() { LeaseRevoke = new() { ID = 7 } }));
                Grant(7, ttl: 60);
                break;
            case "another leader":
                Transfer(3);
                break;
        }

        _cluster.Complete(_cluster.Leader.Node.HandleForwardedAsync(new() { LeaseAges = ages }));

        Assert.Equal(remaining, Remaining(7));
    }

    private void Grant(long id, long ttl) =>
        Assert.Null(_cluster.Complete(_cluster.Leader.Node.ProposeAsync(new() { LeaseGrant = new() { ID = id, TTL = ttl } })).Error);

    private long Remaining(long id) => _cluster.Complete(_cluster.Leader.Node.LeaseTimeToLiveAsync(id)).TTL;

    private void Transfer(ulong successor)
    {
        var transfer = _cluster.Leader.Node.TransferLeadershipAsync(_cluster[successor].Id);
        _cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);
    }
}
