// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Tests what a member can find out about its own state after a start.</summary>
public sealed class CatchUpAfterStartTests
{
    private static readonly Command AddRole = new() { AuthRoleAdd = new() { Name = "role" } };

    [Fact]
    public void Catching_up_includes_the_writes_that_the_member_has_missed_and_outlasts_the_request_timeout()
    {
        var cluster = new TestCluster().Elect();
        var log = cluster[2].Crash();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        cluster.Network.Isolate(cluster[2].Id);
        cluster[2].Start(log);

        var catchingUp = cluster[2].Node.CatchUpAsync();
        cluster.Tick(100);
        Assert.False(catchingUp.IsCompleted);
        Assert.Equal(0, cluster[2].Node.Backlog.Requests);

        cluster.Network.Heal();
        cluster.TickUntil(() => catchingUp.IsCompletedSuccessfully);
        Assert.Equal("1", cluster[2].Get("a"));
    }

    [Fact]
    public void A_new_learner_catches_up_although_it_refuses_linearizable_reads()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var added = cluster.Complete(cluster.Leader.Node.AddMemberAsync(new() { PeerURLs = { "http://m4:2380" }, IsLearner = true }));
        var learner = cluster.Add(new MemberId(added.Member.ID));
        learner.Start();
        cluster.TickUntil(() => learner.Status.IsLearner);

        var catchingUp = learner.Node.CatchUpAsync();
        cluster.TickUntil(() => catchingUp.IsCompletedSuccessfully);

        Assert.Equal("1", learner.Get("a"));
        Assert.Equal(NodeError.NotForLearner, cluster.GetRejection(learner.Node.ReadBarrierAsync()).Error);
    }

    [Theory]
    [InlineData("role", true)]
    [InlineData("passwords of a standby", true)]
    [InlineData("login", false)]
    [InlineData("lease", false)]
    public void Only_a_change_of_access_in_the_rest_of_the_log_is_reported(string last, bool expected)
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Node.ProposeAsync(new() { AuthRoleAdd = new() { Name = "applied" } }));
        cluster.Network.Isolate(cluster[1].Id);
        _ = cluster[1].Node.ProposeAsync(last switch
        {
            "role" => AddRole.Clone(),
            "passwords of a standby" => new() { Standby = new() { Passwords = new() } },
            "login" => new() { GrantToken = new() { User = "user" } },
            _ => new() { LeaseGrant = new() { ID = 1, TTL = 10 } },
        });
        cluster.Settle();
        cluster[1].Restart();
        cluster.Tick();

        Assert.Equal(expected, cluster.Complete(new AccessChangeScan(cluster[1].Node).HasUnappliedChangeAsync()));
    }

    [Fact]
    public void A_change_no_longer_counts_once_a_leader_has_replaced_it()
    {
        var cluster = new TestCluster().Elect();
        var scan = new AccessChangeScan(cluster[1].Node);
        cluster.Network.Isolate(cluster[1].Id);
        _ = cluster[1].Put("a", "1");
        _ = cluster[1].Put("b", "1");
        _ = cluster[1].Node.ProposeAsync(AddRole.Clone());
        cluster.Settle();
        Assert.True(cluster.Complete(scan.HasUnappliedChangeAsync()));

        cluster.TickUntil(() => cluster[2].Status.IsLeader || cluster[3].Status.IsLeader);
        cluster.Network.Heal();
        cluster.TickUntil(() => cluster[1].Status.Consensus.Last == cluster.Leader.Status.Consensus.Last);

        Assert.False(cluster.Complete(scan.HasUnappliedChangeAsync()));
    }

    [Fact]
    public void A_change_that_reaches_a_damaged_member_later_is_found()
    {
        var cluster = new TestCluster().Elect();
        var scan = new AccessChangeScan(cluster[2].Node);
        cluster[2].State.IsDamaged = true;
        cluster.Complete(cluster.Leader.Put("a", "1"));
        cluster.TickUntil(() => cluster[2].Status.IsHalted);
        Assert.False(cluster.Complete(scan.HasUnappliedChangeAsync()));

        cluster.Complete(cluster.Leader.Node.ProposeAsync(AddRole.Clone()));
        cluster.Complete(cluster.Leader.Put("b", "1"));
        cluster.Tick();

        Assert.True(cluster.Complete(scan.HasUnappliedChangeAsync()));
        Assert.True(cluster.Complete(scan.HasUnappliedChangeAsync()));
    }
}
