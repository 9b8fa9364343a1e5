// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Tests when the term in a follower's lease request replaces the leader's round of heartbeats.</summary>
public sealed class LeaseConfirmationTests
{
    private const long Lease = 7;
    private const long Ttl = 60;

    [Theory]
    [InlineData(3, 0)]
    [InlineData(4, 3)]
    [InlineData(5, 4)]
    public void A_renewal_or_a_TTL_query_on_a_follower_needs_heartbeats_only_with_more_than_three_voters(int voters, int heartbeats)
    {
        var cluster = StartWithLease(voters);

        Assert.Equal(heartbeats, CountHeartbeats(cluster, () => Renew(cluster.Follower)));
        Assert.Equal(heartbeats, CountHeartbeats(cluster, () => cluster.Follower.Node.LeaseTimeToLiveAsync(Lease)));
    }

    [Fact]
    public void A_follower_confirms_a_new_leader_with_the_new_term()
    {
        var cluster = StartWithLease();
        cluster.Complete(Renew(cluster[3]));
        var transfer = cluster[1].Node.TransferLeadershipAsync(cluster[2].Id);
        cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);

        Assert.Equal(0, CountHeartbeats(cluster, () => Renew(cluster[3])));
    }

    [Fact]
    public void A_follower_that_has_sent_a_message_of_a_later_term_does_not_confirm_its_former_leader()
    {
        var cluster = StartWithLease();
        Task? renewal = null;
        cluster.Network.Drops = message => message.To == cluster[1].Id && message.Kind != MessageKind.AppendResponse;
        cluster.Network.OnSend = message =>
        {
            if (message.Kind == MessageKind.VoteRequest)
                renewal ??= Renew(cluster[2]);
        };

        _ = cluster[1].Node.TransferLeadershipAsync(cluster[2].Id);
        cluster.Settle();

        Assert.NotNull(renewal);
        Assert.True(cluster[1].Status.IsLeader);
        Assert.Equal(0, cluster[1].Status.Counters.Leases.Renewed);
    }

    [Fact]
    public void A_follower_renews_while_its_event_loop_is_blocked()
    {
        var cluster = StartWithLease();

        var renewal = Renew(cluster.Follower);
        while (cluster.Leader.Node.RunIteration())
        {
            // Only the leader runs.
        }

        Assert.True(renewal.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_renewal_on_a_learner_needs_heartbeats()
    {
        var cluster = StartWithLease();
        var added = cluster.Complete(cluster.Leader.Node.AddMemberAsync(new() { PeerURLs = { "http://m4:2380" }, IsLearner = true }));
        var learner = cluster.Add(new MemberId(added.Member.ID));
        learner.Start();
        cluster.TickUntil(() => learner.Status.IsLearner);

        Assert.NotEqual(0, CountHeartbeats(cluster, () => Renew(learner)));
    }

    [Fact]
    public void A_forwarded_renewal_without_a_confirmation_needs_heartbeats()
    {
        var cluster = StartWithLease();
        var request = new ForwardRequest { LeaseKeepAlive = new() { ID = Lease } };

        Assert.Equal(2, CountHeartbeats(cluster, () => cluster.Leader.Node.HandleForwardedAsync(request)));
    }

    [Fact]
    public void A_renewal_from_a_follower_does_not_confirm_a_renewal_that_waits_on_the_leader()
    {
        var cluster = StartWithLease();
        cluster.Network.Drops = static _ => true;
        var waiting = Renew(cluster.Leader);
        cluster.Settle();

        Assert.Equal(Ttl, cluster.Complete(Renew(cluster.Follower)).TTL);
        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public void A_leader_that_replays_the_start_of_authentication_after_a_crash_renews_for_no_stranger()
    {
        var cluster = StartWithLease(voters: 1);
        var member = cluster.Leader;
        cluster.Complete(member.Node.ProposeAsync(new Command { SetQuota = new() }));
        cluster.Complete(member.Node.ProposeAsync(new Command { AuthUserAdd = new() { Name = "root" } }));
        cluster.Complete(member.Node.ProposeAsync(new Command { AuthUserGrantRole = new() { User = "root", Role = "root" } }));
        cluster.Complete(member.Node.ProposeAsync(new Command { AuthEnable = new() }));

        // The quota is applied in the background, so it holds up the replay.
        var background = member.BackgroundQueue = new();
        member.Restart();
        cluster.Elect();
        Assert.False(member.Node.Store.Auth.IsEnabled);

        member.BackgroundQueue = null;
        background.Dequeue()();
        var renewal = Renew(member);
        cluster.TickUntil(() => renewal.IsCompleted);

        Assert.IsType<CommandRejectedException>(renewal.Exception?.InnerException);
    }

    private static TestCluster StartWithLease(int voters = 3)
    {
        var cluster = new TestCluster(voters).Elect();
        cluster.Complete(cluster.Leader.Node.ProposeAsync(new Command { LeaseGrant = new() { ID = Lease, TTL = Ttl } }));
        return cluster;
    }

    private static Task<LeaseKeepAliveResponse> Renew(TestMember member) =>
        member.Node.RenewLeaseAsync(new() { ID = Lease }, renewer: new());

    /// <summary>Completes a request, and returns the number of heartbeats that were sent for it.</summary>
    private static int CountHeartbeats<T>(TestCluster cluster, Func<Task<T>> send)
    {
        var before = cluster.Network.Sent.GetValueOrDefault(MessageKind.HeartbeatRequest);
        cluster.Complete(send());
        return cluster.Network.Sent.GetValueOrDefault(MessageKind.HeartbeatRequest) - before;
    }
}
