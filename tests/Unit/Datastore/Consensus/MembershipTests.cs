// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests single-server membership changes (Raft thesis, chapter 4).</summary>
public class MembershipTests
{
    [Fact]
    public void A_new_member_catches_up_as_a_learner_before_its_promotion_thesis_4_2_1()
    {
        var cluster = new ModuleCluster(1);
        cluster.Elect(1);
        cluster.Propose("a");

        // The initial configuration is not in the log, so a new member can only receive it in a snapshot.
        cluster[1].Compact(cluster[1].Status.Applied);
        cluster.AddMember(2);

        Assert.Equal(ProposalOutcome.Accepted, cluster.Change(ConfigurationChangeKind.AddLearner, 2).Outcome);
        cluster.Tick(2);
        Assert.Equal(["a"], cluster[2].Commands);
        Assert.Equal(1, cluster[1].Status.Configuration.Quorum);

        Assert.Equal(ProposalOutcome.Accepted, cluster.Change(ConfigurationChangeKind.PromoteLearner, 2).Outcome);
        cluster.Tick(2);
        Assert.All(cluster.Members, member => Assert.Equal(2, member.Status.Configuration.Quorum));
    }

    [Fact]
    public void The_leader_rejects_a_change_until_the_previous_one_is_applied_thesis_4_1()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(1);

        Assert.Equal(ProposalOutcome.Accepted, cluster.Change(ConfigurationChangeKind.RemoveMember, 3).Outcome);
        Assert.Equal(ProposalOutcome.ChangeInProgress, cluster.Change(ConfigurationChangeKind.RemoveMember, 2).Outcome);

        cluster.Heal();
        cluster.Tick(5);
        Assert.Equal(ProposalOutcome.Accepted, cluster.Change(ConfigurationChangeKind.RemoveMember, 2).Outcome);
    }

    [Fact]
    public void A_new_leader_rejects_changes_until_it_has_committed_an_entry_of_its_term()
    {
        var cluster = new ModuleCluster(3) { Delivers = message => message.Entries.Count == 0 };
        cluster.Elect(1);

        Assert.Equal(ProposalOutcome.ChangeInProgress, cluster.Change(ConfigurationChangeKind.RemoveMember, 3).Outcome);
    }

    /// <summary>Learners are non-voting members (Raft thesis, §4.2.1).</summary>
    [Fact]
    public void Learners_do_not_count_towards_the_quorum()
    {
        var cluster = new ModuleCluster(3, learners: 2);
        cluster.Elect(1);
        cluster.Isolate(2);
        cluster.Isolate(3);

        var entry = cluster.Propose("a");
        cluster.TickOnly(1, 5);

        Assert.True(cluster[1].Status.Commit < entry.Index);
    }

    [Fact]
    public void A_restarted_member_wins_an_election_without_the_vote_of_a_removed_member()
    {
        var cluster = new ModuleCluster(2);
        cluster.Elect(2);
        cluster.Change(ConfigurationChangeKind.RemoveMember, 1);
        cluster[1].Crash();

        // The state machine is not durable, so the member applies the whole log again, including the removal.
        cluster[2].Crash();
        cluster[2].Restart();
        cluster.TickOnly(2, 20);

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
    }

    [Fact]
    public void A_removed_leader_transfers_its_leadership_and_steps_down_thesis_4_2_2()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        cluster.Change(ConfigurationChangeKind.RemoveMember, 1);

        Assert.Equal(Role.Follower, cluster[1].Status.Role);
        Assert.Equal(ModuleCluster.Id(2), cluster.Leader.Id);
        cluster.Propose("a");
        Assert.Equal(["a"], cluster[3].Commands);
        Assert.Empty(cluster[1].Commands);
    }

    [Fact]
    public void The_cluster_recovers_from_a_restart_when_only_the_leader_knows_that_its_removal_is_committed()
    {
        var cluster = new ModuleCluster(2);
        cluster.Elect(1);
        var removal = cluster[1].Status.Last.Index.Next;

        // Both members have the removal entry, but only the leader knows that it is committed. A later entry makes the leader's log longer.
        cluster.Delivers = message => message.To != ModuleCluster.Id(2) || (message.Commit < removal && message.Log.Index < removal);
        Assert.Equal(ProposalOutcome.Accepted, cluster.Change(ConfigurationChangeKind.RemoveMember, 1).Outcome);
        cluster.Propose("a");
        cluster[1].Crash();
        cluster[1].Restart();
        cluster[2].Crash();
        cluster[2].Restart();
        cluster.Delivers = _ => true;
        cluster.Tick(100);

        Assert.Equal([ModuleCluster.Id(2)], cluster[2].Status.Configuration.Voters);
        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        Assert.Equal(["a"], cluster[2].Commands);
    }

    [Fact]
    public void A_removed_member_stops_campaigning()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        cluster.Change(ConfigurationChangeKind.RemoveMember, 3);
        cluster.TickOnly(3, 100);

        Assert.False(cluster[3].Status.Configuration.Contains(ModuleCluster.Id(3)));
        Assert.Equal(Role.Follower, cluster[3].Status.Role);
        Assert.Equal(Role.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void A_member_that_is_unaware_of_its_removal_cannot_depose_the_leader_thesis_4_2_3()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Change(ConfigurationChangeKind.RemoveMember, 3);
        cluster.Tick(30);
        cluster.Heal();

        cluster.Tick(100);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
        Assert.Equal(new Term(1), cluster[1].Status.Term);
    }

    [Fact]
    public void After_a_removal_the_smaller_quorum_commits_entries()
    {
        var cluster = new ModuleCluster(4);
        cluster.Elect(1);
        cluster.Isolate(4);
        cluster.Change(ConfigurationChangeKind.RemoveMember, 4);
        cluster.Isolate(3);

        cluster.Propose("a");

        Assert.Equal(["a"], cluster[1].Commands);
    }

    [Theory]
    [InlineData(ConfigurationChangeKind.RemoveMember, 9UL)]
    [InlineData(ConfigurationChangeKind.AddVoter, 1UL)]
    [InlineData(ConfigurationChangeKind.AddLearner, 2UL)]
    [InlineData(ConfigurationChangeKind.PromoteLearner, 1UL)]
    [InlineData(ConfigurationChangeKind.PromoteLearner, 9UL)]
    [InlineData(ConfigurationChangeKind.AddLearner, 0UL)]
    public void The_leader_rejects_a_change_that_is_invalid_for_the_current_configuration(ConfigurationChangeKind kind, ulong member)
    {
        var cluster = new ModuleCluster(1, learners: 1);
        cluster.Elect(1);

        Assert.Equal(ProposalOutcome.InvalidChange, cluster.Change(kind, member).Outcome);
    }

    [Fact]
    public void The_last_voter_cannot_be_removed()
    {
        var cluster = new ModuleCluster(1, learners: 1);
        cluster.Elect(1);

        Assert.Equal(ProposalOutcome.InvalidChange, cluster.Change(ConfigurationChangeKind.RemoveMember, 1).Outcome);
    }

    [Fact]
    public void A_learner_with_a_replaced_disk_receives_the_log_again()
    {
        var cluster = new ModuleCluster(2, learners: 1);
        cluster.Elect(1);
        cluster.Propose("a");

        cluster.AddMember(3);
        cluster.Propose("b");
        cluster.Tick(5);

        Assert.Equal(["a", "b"], cluster[3].Commands);
    }

    [Fact]
    public void The_leader_does_not_resend_acknowledged_entries_to_a_voter_that_lost_them()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Propose("a");
        cluster[3].RestartWith(new HardState(new Term(1), ModuleCluster.Id(1), LogIndex.Zero));

        // The next append request arrives before a heartbeat. The voter rejects it, because it lacks the preceding entries.
        cluster.Propose("b");
        Assert.Empty(cluster[3].DurableLog);
        Assert.Equal(new LogIndex(2), cluster[1].Status.Progress[ModuleCluster.Id(3)].Match);

        Assert.Throws<DataLossException>(() => cluster.Tick(3));
    }

    [Fact]
    public void A_voter_that_lost_acknowledged_entries_stops_at_the_next_heartbeat()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Propose("a");

        cluster[3].RestartWith(new HardState(new Term(1), ModuleCluster.Id(1), LogIndex.Zero));

        Assert.Throws<DataLossException>(() => cluster.Tick(3));
    }
}
