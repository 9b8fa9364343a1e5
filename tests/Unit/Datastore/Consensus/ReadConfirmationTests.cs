// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests when a follower's request replaces the ReadIndex round. Heartbeat responses are lost, so no round can end.</summary>
public class ReadConfirmationTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_request_from_a_voter_is_released_without_messages_if_two_voters_are_a_quorum(int voters)
    {
        var cluster = ElectWithoutRounds(voters);
        var entry = cluster.Propose("a");
        var before = cluster.Sent.Count;

        Request(cluster, cluster[2].Module.ConfirmLeader());

        Assert.Equal([new ReleasedRead(7, entry.Index)], cluster[1].Reads);
        Assert.Equal(before, cluster.Sent.Count);
    }

    [Theory]
    [InlineData(4, 0, 2, 0)] // more voters
    [InlineData(5, 0, 2, 0)]
    [InlineData(3, 1, 4, 0)] // a learner
    [InlineData(3, 0, 9, 0)] // no member
    [InlineData(3, 0, 1, 0)] // the leader itself
    [InlineData(3, 0, 2, 1)] // another term
    [InlineData(3, 0, 2, -1)]
    public void Any_other_request_waits_for_a_round(int voters, int learners, ulong sender, int termsAhead)
    {
        var cluster = ElectWithoutRounds(voters, learners);
        var term = new Term((ulong)((long)cluster[1].Module.Term.Value + termsAhead));

        Request(cluster, new(new MemberId(sender), term));
        Assert.Empty(cluster[1].Reads);

        cluster.Delivers = _ => true;
        cluster.TickOnly(1, 1);
        Assert.Equal([7UL], cluster[1].Reads.Select(read => read.Context));
    }

    [Fact]
    public void A_request_waits_until_the_leader_has_committed_an_entry_of_its_term()
    {
        var cluster = new ModuleCluster(3) { Delivers = message => message.Kind != MessageKind.AppendResponse };
        cluster.Elect(1);

        Request(cluster, cluster[2].Module.ConfirmLeader());

        Assert.Equal(Role.Leader, cluster[1].Module.Role);
        Assert.Empty(cluster[1].Reads);
    }

    [Fact]
    public void A_request_confirms_no_other_read()
    {
        var cluster = ElectWithoutRounds(3);
        cluster[1].Module.RequestRead(5);
        cluster.Settle();
        cluster[1].Module.RequestRead(6);

        Request(cluster, cluster[2].Module.ConfirmLeader());

        Assert.Equal([7UL], cluster[1].Reads.Select(read => read.Context));
    }

    private static ModuleCluster ElectWithoutRounds(int voters, int learners = 0)
    {
        var cluster = new ModuleCluster(voters, learners: learners);
        cluster.Elect(1);
        cluster.Delivers = message => message.Kind != MessageKind.HeartbeatResponse;
        return cluster;
    }

    private static void Request(ModuleCluster cluster, ReadConfirmation confirmation)
    {
        Assert.True(cluster[1].Module.RequestRead(7, confirmation));
        cluster.Settle();
    }
}
