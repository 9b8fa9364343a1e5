// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests leadership transfer (Raft thesis, §3.10).</summary>
public class LeadershipTransferTests
{
    [Fact]
    public void The_target_becomes_the_leader_of_the_next_term_thesis_3_10()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        Assert.Equal(TransferResult.Started, cluster[1].Module.TransferLeadership(ModuleCluster.Id(3)));
        cluster.Settle();

        Assert.Equal(Role.Leader, cluster[3].Status.Role);
        Assert.Equal(new Term(2), cluster[3].Status.Term);
        Assert.Equal(ModuleCluster.Id(3), cluster[1].Status.Leader);
    }

    [Fact]
    public void The_target_catches_up_before_it_campaigns_thesis_3_10()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Propose("a");
        cluster[1].Module.TransferLeadership(ModuleCluster.Id(3));
        cluster.Settle();
        Assert.Equal(Role.Leader, cluster[1].Status.Role);

        cluster.Heal();
        cluster.Tick(5);

        Assert.Equal(Role.Leader, cluster[3].Status.Role);
        Assert.Equal(["a"], cluster[3].Commands);
    }

    [Fact]
    public void The_leader_rejects_proposals_until_the_transfer_times_out_thesis_3_10()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster[1].Module.TransferLeadership(ModuleCluster.Id(3));

        Assert.Equal(ProposalOutcome.TransferInProgress, cluster[1].Module.Propose(ModuleCluster.Bytes("a")).Outcome);
        cluster.Tick(10);

        Assert.Equal(MemberId.None, cluster[1].Status.TransferTarget);
        Assert.Equal(ProposalOutcome.Accepted, cluster[1].Module.Propose(ModuleCluster.Bytes("a")).Outcome);
    }

    [Fact]
    public void The_leader_resends_a_lost_TimeoutNow_message()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        var lost = 0;
        cluster.Delivers = message => message.Kind != MessageKind.TimeoutNow || lost++ > 0;

        cluster[1].Module.TransferLeadership(ModuleCluster.Id(2));
        cluster.Tick(3);

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
    }

    [Fact]
    public void Only_the_leader_can_start_a_transfer_and_only_to_another_voter()
    {
        var cluster = new ModuleCluster(2, learners: 1);
        cluster.Elect(1);

        Assert.Equal(TransferResult.AlreadyLeader, cluster[1].Module.TransferLeadership(ModuleCluster.Id(1)));
        Assert.Equal(TransferResult.NotVoter, cluster[1].Module.TransferLeadership(ModuleCluster.Id(3)));
        Assert.Equal(TransferResult.NotVoter, cluster[1].Module.TransferLeadership(ModuleCluster.Id(8)));
        Assert.Equal(TransferResult.NotLeader, cluster[2].Module.TransferLeadership(ModuleCluster.Id(1)));
    }
}
