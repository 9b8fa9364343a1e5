// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>Tests leadership transfers (Raft thesis, §3.10).</summary>
public sealed class LeadershipTransferTests
{
    [Fact]
    public void A_leader_that_shuts_down_transfers_leadership_to_the_most_up_to_date_voter()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Drops = message => message.To == cluster[2].Id && message.Kind == MessageKind.AppendRequest;
        cluster.Complete(cluster[1].Put("a", "1"));
        var shutdown = cluster[1].Node.ResignAsync();
        cluster.Settle();
        Assert.True(shutdown.IsCompletedSuccessfully);
        Assert.Same(cluster[3], cluster.Leader);
    }

    [Fact]
    public void A_stopping_leader_forwards_writes_until_it_drains()
    {
        var cluster = new TestCluster().Elect();
        var shutdown = cluster[1].Node.ResignAsync();
        var write = cluster[1].Put("a", "1");
        cluster.Settle();
        Assert.True(shutdown.IsCompletedSuccessfully);
        cluster.Complete(write);
        cluster.Complete(cluster[1].Put("b", "1"));
        var draining = cluster[1].Node.DrainAsync();
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(cluster[1].Put("c", "1")).Error);
        cluster.TickUntil(() => draining.IsCompletedSuccessfully, ticksMax: 1);
        cluster.AssertSameState();
    }

    [Fact]
    public void The_shutdown_of_a_leader_without_active_followers_is_not_delayed_indefinitely()
    {
        var cluster = new TestCluster().Elect();
        cluster[2].Crash();
        cluster[3].Crash();
        var shutdown = cluster[1].Node.ResignAsync();
        cluster.Tick(45);
        Assert.True(shutdown.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_leader_tries_a_second_voter_if_the_first_one_does_not_campaign()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Drops = message => message.Kind == MessageKind.TimeoutNow && message.To == cluster[2].Id;
        var shutdown = cluster[1].Node.ResignAsync();
        cluster.TickUntil(() => shutdown.IsCompleted, ticksMax: 45);
        Assert.Same(cluster[3], cluster.Leader);
    }

    [Fact]
    public void A_follower_can_shut_down_immediately()
    {
        var cluster = new TestCluster().Elect();
        var shutdown = cluster[2].Node.ResignAsync();
        cluster.Settle();
        Assert.True(shutdown.IsCompletedSuccessfully);
        Assert.Same(cluster[1], cluster.Leader);
    }

    [Fact]
    public void Only_the_leader_transfers_leadership_and_only_to_voters()
    {
        var cluster = new TestCluster().Elect();
        Assert.Equal(NodeError.NotLeader, cluster.GetRejection(cluster[2].Node.TransferLeadershipAsync(new MemberId(3))).Error);
        Assert.Equal(NodeError.BadTransferee, cluster.GetRejection(cluster[1].Node.TransferLeadershipAsync(new MemberId(99))).Error);
        var transfer = cluster[1].Node.TransferLeadershipAsync(new MemberId(3));
        cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);
        Assert.Same(cluster[3], cluster.Leader);
    }

    [Fact]
    public void A_transfer_to_a_lagging_voter_does_not_block_writes_and_starts_when_the_voter_has_caught_up()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[3].Id);
        cluster.Complete(cluster[1].Put("a", "1"));

        var transfer = cluster[1].Node.TransferLeadershipAsync(cluster[3].Id);
        var write = cluster[1].Put("b", "1");
        cluster.Settle();

        Assert.True(write.IsCompletedSuccessfully);
        Assert.False(transfer.IsCompleted);
        cluster.Network.Heal();
        cluster.TickUntil(() => transfer.IsCompleted);
        Assert.True(transfer.IsCompletedSuccessfully);
        Assert.Same(cluster[3], cluster.Leader);
    }

    [Fact]
    public void A_transfer_to_an_inactive_voter_times_out_without_blocking_writes()
    {
        var cluster = new TestCluster().Elect();
        cluster.Tick(2);
        cluster[3].Crash();
        cluster.Tick(30);

        var transfer = cluster[1].Node.TransferLeadershipAsync(cluster[3].Id);
        var write = cluster[1].Put("a", "1");
        cluster.Settle();

        Assert.True(write.IsCompletedSuccessfully);
        cluster.Tick(10);
        Assert.Equal(NodeError.Timeout, cluster.GetRejection(transfer).Error);
    }

    [Fact]
    public void A_failed_transfer_times_out_and_the_leader_retains_leadership()
    {
        var cluster = new TestCluster().Elect();
        cluster[3].Crash();
        var transfer = cluster[1].Node.TransferLeadershipAsync(new MemberId(3));
        cluster.Tick(21);
        Assert.Equal(NodeError.Timeout, cluster.GetRejection(transfer).Error);
        cluster.Complete(cluster[1].Put("a", "1"));
    }
}
