// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>Tests linearizable reads (Raft thesis, §6.4).</summary>
public sealed class ReadBarrierTests
{
    [Fact]
    public void Reads_in_one_iteration_share_a_ReadIndex_round()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var before = cluster.Network.Sent.GetValueOrDefault(MessageKind.HeartbeatRequest);
        var reads = Enumerable.Range(0, 200).Select(_ => cluster.Leader.Node.ReadBarrierAsync()).ToList();
        cluster.Settle();
        Assert.All(reads, read => Assert.True(read.IsCompletedSuccessfully));
        Assert.Equal(before + 2, cluster.Network.Sent[MessageKind.HeartbeatRequest]);
    }

    [Fact]
    public void A_batch_of_reads_that_waits_long_for_its_index_is_counted_once()
    {
        var cluster = new TestCluster().Elect();
        var leader = cluster.Leader;
        cluster.Complete(leader.Put("a", "1"));
        cluster.Complete(leader.Node.ReadBarrierAsync());
        cluster.Tick(8);
        Assert.Equal(0, leader.Status.Counters.SlowReadIndexes);

        cluster.Network.Isolate(leader.Id);
        var reads = Enumerable.Range(0, 20).Select(_ => leader.Node.ReadBarrierAsync()).ToList();
        cluster.Settle();
        cluster.Tick(8);

        Assert.Equal(1, leader.Status.Counters.SlowReadIndexes);
        Assert.DoesNotContain(reads, read => read.IsCompletedSuccessfully);
    }

    [Fact]
    public void Reads_on_a_follower_share_one_request_to_the_leader()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var reads = Enumerable.Range(0, 200).Select(_ => cluster.Follower.Node.ReadBarrierAsync()).ToList();
        cluster.Settle();
        Assert.All(reads, read => Assert.True(read.IsCompletedSuccessfully));
        Assert.Equal(1, cluster.Network.ReadIndexRequests);
    }

    [Fact]
    public void A_follower_sends_four_requests_before_further_reads_wait_and_share_one()
    {
        var cluster = new TestCluster(5).Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        cluster.Network.Drops = static message => message.Kind == MessageKind.HeartbeatResponse;
        var reads = new List<Task>();
        for (var i = 0; i < 10; i++)
        {
            reads.Add(cluster.Follower.Node.ReadBarrierAsync());
            cluster.Settle();
        }

        Assert.Equal(4, cluster.Network.ReadIndexRequests);

        cluster.Network.Drops = static _ => false;
        cluster.TickUntil(() => reads.TrueForAll(read => read.IsCompletedSuccessfully));
        Assert.Equal(5, cluster.Network.ReadIndexRequests);
    }

    [Fact]
    public void No_request_to_a_former_leader_holds_back_its_reads()
    {
        var cluster = new TestCluster(5).Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var (former, follower) = (cluster.Leader, cluster.Follower);
        cluster.Network.Drops = static message => message.Kind == MessageKind.HeartbeatResponse;
        var reads = new List<Task>();
        for (var i = 0; i < 3; i++)
        {
            reads.Add(follower.Node.ReadBarrierAsync());
            cluster.Settle();
        }

        former.Crash();
        cluster.Network.Drops = static _ => false;

        cluster.TickUntil(() => reads.TrueForAll(read => read.IsCompleted));
        Assert.All(reads, read => Assert.True(read.IsCompletedSuccessfully));
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 4)]
    public void A_read_on_a_follower_needs_heartbeats_only_with_more_than_three_voters(int voters, int heartbeats)
    {
        var cluster = new TestCluster(voters).Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var before = cluster.Network.Sent.GetValueOrDefault(MessageKind.HeartbeatRequest);

        var read = cluster.Follower.Node.ReadBarrierAsync();
        cluster.Settle();

        Assert.True(read.IsCompletedSuccessfully);
        Assert.Equal(before + heartbeats, cluster.Network.Sent.GetValueOrDefault(MessageKind.HeartbeatRequest));
    }

    [Fact]
    public void A_request_without_a_confirmation_tests_the_quorum_of_the_leader()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var leader = cluster.Leader;
        cluster.Network.Isolate(leader.Id);

        var index = leader.Node.ReadIndexAsync();
        cluster.Settle();

        Assert.False(index.IsCompleted);
    }

    [Fact]
    public void A_read_on_a_follower_waits_until_the_follower_has_applied_all_acknowledged_writes()
    {
        var cluster = new TestCluster().Elect();
        var follower = cluster[2];
        follower.Log.IsPaused = true;
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var read = follower.Node.ReadBarrierAsync();
        cluster.Settle();
        Assert.False(read.IsCompleted);
        Assert.Null(follower.Get("a"));
        follower.Log.IsPaused = false;
        cluster.Complete(read);
        Assert.Equal("1", follower.Get("a"));
    }

    [Fact]
    public void An_isolated_leader_does_not_serve_stale_reads()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[1].Id);
        var stale = cluster[1].Node.ReadBarrierAsync();
        cluster.Settle();
        Assert.True(cluster[1].Status.IsLeader);
        Assert.False(stale.IsCompleted);

        cluster.TickUntil(() => cluster.Running.Any(member => member != cluster[1] && member.Status.IsLeader));
        cluster.Complete(cluster.Leader.Put("a", "2"));
        cluster.Network.Heal();
        cluster.TickUntil(() => stale.IsCompleted);
        Assert.True(stale.IsCompletedSuccessfully);
        Assert.Equal("2", cluster[1].Get("a"));
    }

    [Fact]
    public void A_read_times_out_if_no_quorum_confirms_the_leader()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[1].Id);
        var read = cluster[1].Node.ReadBarrierAsync();
        cluster.Tick(71);
        Assert.Equal(NodeError.Timeout, cluster.GetRejection(read).Error);
    }

    [Fact]
    public void Reads_on_a_new_leader_see_writes_from_earlier_terms()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        cluster.Network.Isolate(cluster[1].Id);
        cluster.TickUntil(() => cluster.Running.Any(member => member != cluster[1] && member.Status.IsLeader));
        cluster.Complete(cluster.Leader.Node.ReadBarrierAsync());
        Assert.Equal("1", cluster.Leader.Get("a"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_read_without_a_quorum_ends_when_its_caller_leaves(ulong id)
    {
        var (cluster, caller) = (new TestCluster(5).Elect(), new FakeCaller());
        cluster.Network.Drops = static _ => true;
        var (read, other) = (cluster[id].Node.ReadBarrierAsync(caller), cluster[id].Node.ReadBarrierAsync(new FakeCaller()));
        cluster.Tick();

        caller.HasLeft = true;
        cluster.Tick();

        Assert.Equal((true, false), (read.IsCompleted, other.IsCompleted));
        Assert.Equal(NodeError.Abandoned, cluster.GetRejection(read).Error);
    }
}
