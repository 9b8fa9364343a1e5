// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class ForwardingTests
{
    [Fact]
    public void A_forwarded_write_completes_only_after_the_follower_has_applied_it()
    {
        var cluster = new TestCluster().Elect();
        var follower = cluster.Follower;
        string? readAfterWrite = null;
        var write = follower.Put("a", "1").ContinueWith(
            _ => readAfterWrite = follower.Get("a"), TaskContinuationOptions.ExecuteSynchronously);
        cluster.Complete(write);
        Assert.Equal("1", readAfterWrite);
    }

    [Fact]
    public void State_machine_errors_reach_a_client_connected_to_a_follower()
    {
        var cluster = new TestCluster().Elect();
        var write = cluster.Follower.Put("", "1");
        Assert.Equal("etcdserver: key is not provided", cluster.Complete(write).Error?.Message);
    }

    /// <summary>
    /// A newer follower can send commands that the leader does not support. If they reached the log, they would stop every older member.
    /// </summary>
    [Fact]
    public void The_leader_rejects_unsupported_commands()
    {
        var cluster = new TestCluster().Elect();
        var last = cluster.Leader.Status.Consensus.Last;

        foreach (var request in new[] { new ForwardRequest(), new ForwardRequest { Command = new Command().ToByteString() } })
        {
            var rejection = cluster.GetRejection(cluster.Leader.Node.HandleForwardedAsync(request));
            Assert.Equal(NodeError.UnknownRequest, rejection.Error);
        }

        Assert.Equal(last, cluster.Leader.Status.Consensus.Last);
    }

    [Fact]
    public void Writes_wait_for_the_election_of_a_leader()
    {
        var cluster = new TestCluster();
        var write = cluster[2].Put("a", "1");
        cluster.Settle();
        Assert.False(write.IsCompleted);
        cluster.Elect(leader: 3);
        cluster.Complete(write);
        cluster.AssertSameState();
    }

    [Fact]
    public void Writes_without_a_leader_time_out_with_a_definite_error()
    {
        var cluster = new TestCluster();
        cluster[2].Crash();
        cluster[3].Crash();
        var write = cluster[1].Put("a", "1");
        cluster.Tick(71);
        var rejection = cluster.GetRejection(write);
        Assert.Equal(NodeError.NoLeader, rejection.Error);
        Assert.True(rejection.IsDefiniteError);
    }

    [Fact]
    public void A_write_that_never_reached_the_old_leader_is_forwarded_to_the_new_leader()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[1].Id);
        var write = cluster[2].Put("a", "1");
        cluster.TickUntil(() => write.IsCompleted);
        Assert.True(write.IsCompletedSuccessfully);
        Assert.NotSame(cluster[1], cluster.Leader);
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
    }

    [Fact]
    public void Forwarded_writes_time_out_if_the_leader_does_not_respond()
    {
        var cluster = new TestCluster().Elect();
        foreach (var member in cluster.Running)
            member.Log.IsPaused = true;

        var write = cluster.Follower.Put("a", "1");
        cluster.Tick(75);
        var rejection = cluster.GetRejection(write);
        Assert.Equal(NodeError.Timeout, rejection.Error);
        Assert.False(rejection.IsDefiniteError);
    }
}
