// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;

namespace Raft.Node.Tests;

public sealed class WritePathTests
{
    [Fact]
    public void A_write_returns_the_state_machine_response()
    {
        var cluster = new TestCluster(members: 1).Elect();
        var write = cluster.Complete(cluster.Leader.Put("a", "1"));
        Assert.Equal(2, Assert.IsType<PutResponse>(write.Response).Header.Revision);
        Assert.Equal("1", cluster.Leader.Get("a"));
    }

    [Fact]
    public void All_members_reach_the_same_state_after_a_series_of_writes()
    {
        var cluster = new TestCluster().Elect();
        for (var i = 0; i < 50; i++)
            cluster.Complete(cluster.Leader.Put($"k{i % 7}", $"{i}"));

        cluster.AssertSameState();
        Assert.All(cluster.Running, member => Assert.Equal("49", member.Get("k0")));
    }

    [Fact]
    public void Concurrent_writes_share_one_log_write_one_batch_and_one_wake_up()
    {
        var cluster = new TestCluster().Elect();
        var leader = cluster.Leader;
        var (logWrites, batches, wakeUps) = (leader.Log.Writes, leader.State.Batches, leader.WakeUps);
        var writes = Enumerable.Range(0, 500).Select(i => leader.Put($"k{i}", "v")).ToList();
        Assert.Equal(wakeUps + 1, leader.WakeUps);
        cluster.Settle();
        Assert.All(writes, write => Assert.True(write.IsCompletedSuccessfully));
        Assert.Equal(logWrites + 1, leader.Log.Writes);
        Assert.Equal(batches + 1, leader.State.Batches);
    }

    [Fact]
    public void A_write_is_acknowledged_when_it_is_durable_on_a_quorum()
    {
        var cluster = new TestCluster().Elect();
        foreach (var member in cluster.Running)
            member.Log.IsPaused = true;

        var write = cluster.Leader.Put("a", "1");
        cluster.Settle();
        Assert.False(write.IsCompleted);
        cluster.Leader.Log.IsPaused = false;
        cluster.Settle();
        Assert.False(write.IsCompleted);
        cluster.Follower.Log.IsPaused = false;
        cluster.Complete(write);
    }

    [Fact]
    public void Writes_continue_while_a_minority_of_members_is_unavailable()
    {
        var cluster = new TestCluster().Elect();
        cluster[3].Crash();
        cluster.Complete(cluster.Leader.Put("a", "1"));
    }

    [Fact]
    public void A_rejected_command_has_no_effect()
    {
        var cluster = new TestCluster().Elect();
        var write = cluster.Complete(cluster.Leader.Put("", "1"));
        Assert.Equal("etcdserver: key is not provided", write.Error?.Message);
        Assert.Equal(1, cluster.Leader.Node.Store.Revision);
    }

    [Fact]
    public void A_failed_log_write_stops_the_member_and_rejects_pending_requests()
    {
        var cluster = new TestCluster().Elect();
        var leader = cluster.Leader;
        leader.Log.Fault = new IOException("The disk is broken.");
        var write = leader.Put("a", "1");
        var rejection = cluster.GetRejection(write);
        Assert.Equal(NodeError.Stopped, rejection.Error);
        Assert.False(rejection.IsDefiniteError);
        Assert.IsType<IOException>(leader.Failure);
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(leader.Put("b", "1")).Error);
        Assert.False(leader.Node.RunIteration());
    }

    [Fact]
    public void Rejects_requests_when_too_many_are_pending()
    {
        var cluster = new TestCluster(configure: options => options with { PendingRequestsMax = 10 }).Elect();
        foreach (var member in cluster.Running)
            member.Log.IsPaused = true;

        var leader = cluster.Leader;
        var accepted = Enumerable.Range(0, 10).Select(i => leader.Put($"k{i}", "v")).ToList();
        var rejected = leader.Put("rejected", "v");
        Assert.Equal(NodeError.TooManyPendingRequests, Assert.IsType<RequestRejectedException>(rejected.Exception?.InnerException).Error);
        foreach (var member in cluster.Running)
            member.Log.IsPaused = false;

        cluster.Settle();
        Assert.All(accepted, write => Assert.True(write.IsCompletedSuccessfully));
        cluster.Complete(leader.Put("rejected", "v"));
        Assert.Equal(11, leader.Node.Store.Revision - 1);
    }

    [Fact]
    public void Rejects_requests_beyond_the_pending_size_limit_but_admits_a_single_large_request()
    {
        var cluster = new TestCluster(configure: options => options with { PendingBytesMax = 1000 }).Elect();
        cluster.Complete(cluster.Leader.Put("large", new string('v', 2000)));
        var first = cluster.Leader.Put("a", new string('v', 900));
        var second = cluster.Leader.Put("b", new string('v', 900));
        Assert.True(second.IsFaulted);
        cluster.Complete(first);
    }

    [Fact]
    public void Commands_are_timestamped_by_the_member_that_proposes_them()
    {
        var cluster = new TestCluster().Elect();
        var command = new Protocol.V1.Command { Put = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") } };
        cluster.Complete(cluster.Leader.Node.ProposeAsync(command));
        Assert.Equal(1_700_000_000_000, command.TimeUnixMs);
    }
}
