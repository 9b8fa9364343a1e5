// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

public sealed class MembershipTests
{
    private static MemberAddRequest AddRequest(string url, bool isLearner = true) => new() { PeerURLs = { url }, IsLearner = isLearner };

    private static Command Publish(ulong id) =>
        new() { MemberAttributes = new MemberAttributes { MemberId = id, Name = $"m{id}", ClientUrls = { $"http://m{id}:2379" } } };

    /// <summary>Adds a learner, starts it and waits until it has caught up.</summary>
    private static TestMember AddLearner(TestCluster cluster, string url)
    {
        var added = cluster.Complete(cluster.Follower.Node.AddMemberAsync(AddRequest(url)));
        var member = cluster.Add(new MemberId(added.Member.ID));
        member.Start();
        cluster.TickUntil(() => member.Status.IsLearner);
        cluster.Complete(member.Node.ProposeAsync(Publish(added.Member.ID)));
        return member;
    }

    [Fact]
    public void The_initial_membership_is_available_before_the_first_entry()
    {
        var cluster = new TestCluster();
        Assert.All(cluster.Running, member =>
        {
            Assert.Equal([1ul, 2, 3], member.Node.Members.Select(known => known.ID));
            Assert.Equal(3, member.Peers.Count);
            Assert.Equal(InitialState.Origin, member.Status.Consensus.Last);
        });
    }

    [Fact]
    public void A_learner_catches_up_with_a_snapshot_and_votes_after_its_promotion()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        var member = AddLearner(cluster, "http://m4:2380");
        Assert.Equal("1", member.Get("a"));
        Assert.Equal(4, member.Peers.Count);
        cluster.Complete(cluster.Leader.Node.PromoteMemberAsync(new MemberPromoteRequest { ID = member.Id.Value }));
        cluster.Settle();
        Assert.All(cluster.Running, each => Assert.Equal(4, each.Status.Consensus.Configuration.Voters.Count));
        Assert.All(cluster.Running, each => Assert.DoesNotContain(each.Node.Members, known => known.IsLearner));
        cluster[2].Crash();
        cluster.Complete(cluster.Leader.Put("a", "2"));
        Assert.Equal("2", member.Get("a"));
    }

    [Fact]
    public void A_new_member_starts_unnamed_and_publishes_its_client_URLs_later()
    {
        var cluster = new TestCluster().Elect();
        var added = cluster.Complete(cluster.Leader.Node.AddMemberAsync(AddRequest("http://m4:2380")));
        Assert.Equal("", added.Member.Name);
        Assert.True(added.Member.IsLearner);
        Assert.Equal(4, added.Members.Count);
        cluster.Complete(cluster.Leader.Node.ProposeAsync(Publish(added.Member.ID)));
        var known = cluster.Leader.Node.Members.Single(member => member.ID == added.Member.ID);
        Assert.Equal([$"http://m{added.Member.ID}:2379"], known.ClientURLs);
    }

    [Fact]
    public void Learners_reject_client_requests()
    {
        var cluster = new TestCluster().Elect();
        var learner = AddLearner(cluster, "http://m4:2380");
        Assert.Equal(NodeError.NotForLearner, cluster.GetRejection(learner.Put("a", "1")).Error);
        Assert.Equal(NodeError.NotForLearner, cluster.GetRejection(learner.Node.ReadBarrierAsync()).Error);
    }

    [Fact]
    public void Rejects_invalid_membership_requests_with_the_same_errors_as_etcd()
    {
        var cluster = new TestCluster().Elect();
        var leader = cluster.Leader.Node;
        Assert.Equal(NodeError.PeerUrlExists, cluster.GetRejection(leader.AddMemberAsync(AddRequest("http://m2:2380"))).Error);
        Assert.Equal(NodeError.MemberNotFound, cluster.GetRejection(leader.RemoveMemberAsync(new() { ID = 99 })).Error);
        Assert.Equal(NodeError.MemberNotFound, cluster.GetRejection(leader.PromoteMemberAsync(new() { ID = 99 })).Error);
        Assert.Equal(NodeError.NotLearner, cluster.GetRejection(leader.PromoteMemberAsync(new() { ID = 2 })).Error);
        Assert.Equal(
            NodeError.MemberNotFound, cluster.GetRejection(leader.UpdateMemberAsync(new() { ID = 99, PeerURLs = { "http://x:1" } })).Error);
        Assert.Equal(
            NodeError.PeerUrlExists,
            cluster.GetRejection(leader.UpdateMemberAsync(new() { ID = 2, PeerURLs = { "http://m3:2380" } })).Error);
        var learner = cluster.Complete(leader.AddMemberAsync(AddRequest("http://m4:2380"))).Member;
        Assert.Equal(NodeError.TooManyLearners, cluster.GetRejection(leader.AddMemberAsync(AddRequest("http://m5:2380"))).Error);
        Assert.Equal(NodeError.LearnerNotReady, cluster.GetRejection(leader.PromoteMemberAsync(new() { ID = learner.ID })).Error);
        Assert.Equal(NodeError.BadTransferee, cluster.GetRejection(leader.TransferLeadershipAsync(new MemberId(learner.ID))).Error);
    }

    [Fact]
    public void Followers_relay_rejections_from_the_leader()
    {
        var cluster = new TestCluster().Elect();
        var removal = cluster.Follower.Node.RemoveMemberAsync(new() { ID = 99 });
        Assert.Equal(NodeError.MemberNotFound, cluster.GetRejection(removal).Error);
    }

    [Fact]
    public void A_single_member_can_add_a_voter_but_cannot_be_removed()
    {
        var cluster = new TestCluster(members: 1).Elect();
        Assert.Equal(
            NodeError.NotEnoughStarted, cluster.GetRejection(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 1 })).Error);
        var added = cluster.Complete(cluster.Leader.Node.AddMemberAsync(AddRequest("http://m2:2380", isLearner: false)));
        Assert.False(added.Member.IsLearner);
    }

    [Fact]
    public void Voters_cannot_be_added_or_removed_without_enough_active_voters()
    {
        var cluster = new TestCluster().Elect();
        cluster[3].Crash();
        cluster.Tick(25);
        Assert.Equal(NodeError.Unhealthy, cluster.GetRejection(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 2 })).Error);
        Assert.Equal(
            NodeError.Unhealthy,
            cluster.GetRejection(cluster.Leader.Node.AddMemberAsync(AddRequest("http://m4:2380", isLearner: false))).Error);
        cluster.Complete(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 }));
        Assert.Equal(2, cluster.Leader.Status.Consensus.Configuration.Voters.Count);
    }

    [Fact]
    public void A_removed_member_is_marked_as_removed_on_every_member()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 }));
        Assert.All(cluster.Running.Where(member => member.Id.Value != 3), member => Assert.True(member.Node.IsRemoved(new MemberId(3))));
        Assert.True(cluster[3].Status.IsRemoved);
        Assert.DoesNotContain(new MemberId(3), cluster.Leader.Peers.Keys);
        cluster[3].Crash();
        cluster.Complete(cluster.Leader.Put("a", "1"));
    }

    [Fact]
    public void A_node_reports_its_removal_again_after_a_restart()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 }));
        cluster.TickUntil(() => cluster[3].HasReportedRemoval);
        cluster[3].State.FlushAsync();
        cluster[3].Restart();
        Assert.True(cluster[3].HasReportedRemoval);
        Assert.All(cluster.Running, member => Assert.Equal(member == cluster[3], member.HasReportedRemoval));
    }

    [Fact]
    public void A_stopped_node_rejects_pending_and_new_requests()
    {
        var cluster = new TestCluster().Elect();
        var member = cluster.Leader;
        cluster.Running.Where(other => other != member).ToList().ForEach(other => other.Crash());
        var pending = member.Put("a", "1");
        cluster.Tick(1);
        Assert.False(pending.IsCompleted);
        member.Node.Stop();
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(pending).Error);
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(member.Put("a", "2")).Error);
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(member.Node.ReadBarrierAsync()).Error);
    }

    [Fact]
    public void A_removed_member_rejects_requests_immediately()
    {
        var cluster = new TestCluster().Elect();
        cluster.Complete(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 }));
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(cluster[3].Put("a", "1")).Error);
        Assert.Equal(NodeError.Stopped, cluster.GetRejection(cluster[3].Node.ReadIndexAsync()).Error);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Removing_the_leader_does_not_wait_for_an_election_timeout(ulong receiver)
    {
        var cluster = new TestCluster().Elect();

        // Like the transport, reject the messages of a removed member.
        cluster.Network.Drops = message => cluster[message.To.Value].Node.IsRemoved(message.From);
        var removal = cluster[receiver].Node.RemoveMemberAsync(new() { ID = 1 });
        cluster.Settle();
        cluster.Tick();

        cluster.Complete(removal);
        Assert.True(cluster[1].Status.IsRemoved);
        cluster.Complete(cluster[2].Put("a", "1"));
    }

    [Fact]
    public void A_leader_that_cannot_transfer_its_leadership_removes_itself_and_steps_down()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Drops = message => message.Kind == MessageKind.TimeoutNow;
        var removal = cluster[1].Node.RemoveMemberAsync(new() { ID = 1 });
        cluster.TickUntil(() => removal.IsCompleted);
        cluster.Complete(removal);
        Assert.True(cluster[1].Status.IsRemoved);
        Assert.False(cluster[1].Status.IsLeader);
        cluster.TickUntil(() => cluster.Running.Any(member => member.Status.IsLeader));
        Assert.NotSame(cluster[1], cluster.Leader);
        cluster.Complete(cluster.Leader.Put("a", "1"));
    }

    [Fact]
    public void Concurrent_membership_changes_are_applied_one_at_a_time()
    {
        var cluster = new TestCluster().Elect();
        var first = cluster.Leader.Node.AddMemberAsync(AddRequest("http://m4:2380"));
        var second = cluster.Leader.Node.UpdateMemberAsync(new() { ID = 2, PeerURLs = { "http://other:2380" } });
        var third = cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 });
        cluster.Complete(first);
        cluster.Complete(second);
        cluster.Complete(third);
        Assert.Equal(["http://other:2380"], cluster.Leader.Peers[new MemberId(2)]);
    }

    [Fact]
    public void The_membership_survives_a_restart()
    {
        var cluster = new TestCluster().Elect();
        AddLearner(cluster, "http://m4:2380");
        cluster.Complete(cluster.Leader.Node.RemoveMemberAsync(new() { ID = 3 }));
        cluster[2].Restart();
        cluster.Tick(3);
        Assert.Equal(cluster.Leader.Node.Members, cluster[2].Node.Members);
        Assert.True(cluster[2].Node.IsRemoved(new MemberId(3)));
    }
}
