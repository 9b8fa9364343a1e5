// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests leader election (Raft paper, §5.1, §5.2 and §5.4.1; thesis, §4.2.3, §6.2 and §9.6).</summary>
public class ElectionTests
{
    [Fact]
    public void A_member_campaigns_if_it_does_not_hear_from_a_leader_within_the_election_timeout_section_5_2()
    {
        var cluster = new ModuleCluster(3);

        cluster.Tick(10);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
        Assert.All(cluster.Members, member => Assert.Equal(ModuleCluster.Id(1), member.Status.Leader));
    }

    [Fact]
    public void Heartbeats_prevent_elections_section_5_2()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(2);

        cluster.Tick(200);

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        Assert.Equal(new Term(1), cluster[2].Status.Term);
    }

    [Fact]
    public void The_first_election_timeout_after_startup_is_shorter()
    {
        var cluster = new ModuleCluster(3);

        cluster.Tick(2);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void Followers_elect_a_new_leader_within_a_tick_if_the_old_one_refuses_connections()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(2);
        cluster[2].Crash();

        cluster[1].Module.ConnectionRefused(ModuleCluster.Id(2));
        cluster[3].Module.ConnectionRefused(ModuleCluster.Id(2));
        cluster.Tick();

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void A_false_report_of_a_refused_connection_does_not_depose_the_leader()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(2);

        cluster[1].Module.ConnectionRefused(ModuleCluster.Id(2));
        cluster[1].Module.ConnectionRefused(ModuleCluster.Id(3));
        cluster.Tick(20);

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        Assert.Equal(new Term(1), cluster[2].Status.Term);
        Assert.Equal(ModuleCluster.Id(2), cluster[1].Status.Leader);
    }

    [Fact]
    public void Simultaneous_pre_candidates_do_not_split_the_vote()
    {
        var cluster = new ModuleCluster(3);
        cluster[3].Crash();

        cluster[1].Module.Campaign();
        cluster[2].Module.Campaign();
        cluster.Settle();

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        Assert.Equal(cluster[2].Status.Term, cluster[1].Status.Term);
    }

    [Fact]
    public void A_member_votes_for_at_most_one_candidate_per_term_section_5_2()
    {
        var cluster = new ModuleCluster(3);
        cluster.Isolate(1);

        Assert.False(RequestVote(cluster, from: 2, term: 5).Reject);
        Assert.True(RequestVote(cluster, from: 3, term: 5).Reject);
        Assert.False(RequestVote(cluster, from: 2, term: 5).Reject);
        Assert.False(RequestVote(cluster, from: 3, term: 6).Reject);
    }

    [Fact]
    public void A_vote_survives_a_crash_section_5_2()
    {
        var cluster = new ModuleCluster(3);
        cluster.Isolate(1);
        Assert.False(RequestVote(cluster, from: 2, term: 5).Reject);

        cluster[1].Crash();
        cluster[1].Restart();

        Assert.True(RequestVote(cluster, from: 3, term: 5).Reject);
    }

    [Theory]
    [InlineData("a shorter log with a later term", 3, 1, false)]
    [InlineData("equal logs", 2, 3, false)]
    [InlineData("a longer log of the same term", 2, 4, false)]
    [InlineData("a shorter log of the same term", 2, 2, true)]
    [InlineData("a longer log of an older term", 1, 9, true)]
    public void A_member_votes_only_for_a_candidate_whose_log_is_at_least_as_up_to_date_section_5_4_1(
        string candidate, ulong lastTerm, ulong lastIndex, bool isRejected)
    {
        var cluster = new ModuleCluster(3);
        cluster.Isolate(1);
        cluster[1].RestartWith(new HardState(new Term(3), MemberId.None, LogIndex.Zero), 1, 2, 2);

        var response = RequestVote(cluster, from: 2, term: 7, new EntryId(new Term(lastTerm), new LogIndex(lastIndex)));

        Assert.True(response.Reject == isRejected, candidate);
    }

    [Fact]
    public void A_member_that_is_missing_a_committed_entry_loses_the_election_section_5_4_1()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Propose("a");
        cluster.Heal();
        cluster[1].Crash();

        cluster.Tick(20);
        cluster[3].Module.Campaign();
        cluster.Settle();

        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        Assert.All([cluster[2], cluster[3]], member => Assert.Equal(["a"], member.Commands));
    }

    [Fact]
    public void A_candidate_follows_the_leader_of_its_term_section_5_2()
    {
        var cluster = new ModuleCluster(3) { Delivers = message => message.Kind != MessageKind.VoteResponse };
        cluster[1].Module.Campaign();
        cluster.Settle();
        Assert.Equal(Role.Candidate, cluster[1].Status.Role);

        cluster.Inject(
            new Message { Kind = MessageKind.HeartbeatRequest, From = ModuleCluster.Id(2), To = ModuleCluster.Id(1), Term = cluster[1].Status.Term });
        cluster.Settle();

        Assert.Equal(Role.Follower, cluster[1].Status.Role);
        Assert.Equal(ModuleCluster.Id(2), cluster[1].Status.Leader);
    }

    [Fact]
    public void A_leader_steps_down_when_it_discovers_a_newer_term_section_5_1()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(1);
        cluster.TickOnly(3, 10);
        cluster.TickOnly(2, 12);
        Assert.Equal(Role.Leader, cluster[1].Status.Role);
        cluster.Heal();

        cluster.TickOnly(1, 1);

        Assert.Equal(Role.Follower, cluster[1].Status.Role);
        Assert.Equal(cluster[2].Status.Term, cluster[1].Status.Term);
    }

    [Fact]
    public void A_member_stops_if_it_detects_two_leaders_in_one_term_figure_3()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        var heartbeat =
            new Message { Kind = MessageKind.HeartbeatRequest, From = ModuleCluster.Id(2), To = ModuleCluster.Id(3), Term = new Term(1) };

        Assert.Throws<InvariantViolationException>(() => cluster[3].Module.Receive(heartbeat));
    }

    [Fact]
    public void A_partitioned_member_does_not_increase_its_term_or_depose_the_leader_when_it_returns_thesis_9_6()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Tick(200);
        Assert.Equal(Role.PreCandidate, cluster[3].Status.Role);
        Assert.Equal(new Term(1), cluster[3].Status.Term);

        cluster.Heal();
        cluster[3].Module.Campaign();
        cluster.Settle();
        cluster.Tick(3);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
        Assert.Equal(new Term(1), cluster[1].Status.Term);
        Assert.Equal(ModuleCluster.Id(1), cluster[3].Status.Leader);
    }

    [Fact]
    public void A_follower_with_a_live_leader_ignores_vote_requests_from_newer_terms_thesis_4_2_3()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        cluster.Inject(VoteRequest(from: 2, to: 3, new Term(9), new EntryId(new Term(9), new LogIndex(9))));
        cluster.Settle();

        Assert.Equal(new Term(1), cluster[3].Status.Term);
    }

    [Fact]
    public void A_leader_without_an_active_quorum_steps_down_within_two_election_timeouts_thesis_6_2()
    {
        var cluster = new ModuleCluster(5);
        cluster.Elect(1);
        foreach (var id in new ulong[] { 3, 4, 5 })
            cluster.Isolate(id);

        cluster.TickOnly(1, 20);

        Assert.NotEqual(Role.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void A_leader_with_an_active_quorum_remains_the_leader_thesis_6_2()
    {
        var cluster = new ModuleCluster(5);
        cluster.Elect(1);
        cluster.Isolate(4);
        cluster.Isolate(5);

        cluster.Tick(100);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
        Assert.Equal(new Term(1), cluster[1].Status.Term);
    }

    [Fact]
    public void A_learner_never_campaigns_thesis_4_2_1()
    {
        var cluster = new ModuleCluster(2, learners: 1);

        cluster.Isolate(3);
        cluster.TickOnly(3, 100);

        Assert.Equal(Role.Follower, cluster[3].Status.Role);
    }

    [Fact]
    public void A_learner_votes_because_it_may_be_unaware_of_its_promotion_thesis_4_2_2()
    {
        var cluster = new ModuleCluster(2, learners: 1);

        cluster[3].Module.Receive(VoteRequest(from: 1, to: 3, new Term(4), EntryId.Zero));

        Assert.Contains(cluster[3].Work(), message => message is { Kind: MessageKind.VoteResponse, Reject: false });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void All_members_apply_the_commands_that_the_leader_accepts_section_5_3(int members)
    {
        var cluster = new ModuleCluster(members);
        cluster.Elect(1);

        cluster.Propose("a");
        cluster.Propose("b");

        Assert.All(cluster.Members, member => Assert.Equal(["a", "b"], member.Commands));
    }

    private static Message RequestVote(ModuleCluster cluster, ulong from, ulong term, EntryId? last = null)
    {
        var sent = cluster.Sent.Count;
        cluster[1].Module.Receive(VoteRequest(from, to: 1, new Term(term), last ?? EntryId.Zero));
        cluster.Settle();
        return cluster.Sent.Skip(sent).Single(message => message.Kind == MessageKind.VoteResponse);
    }

    private static Message VoteRequest(ulong from, ulong to, Term term, EntryId last) =>
        new() { Kind = MessageKind.VoteRequest, From = ModuleCluster.Id(from), To = ModuleCluster.Id(to), Term = term, Log = last };

    [Fact]
    public void Ticks_without_a_leader_accumulate_only_while_a_member_is_isolated()
    {
        var cluster = new ModuleCluster(voters: 3, learners: 1);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Isolate(4);

        cluster.Tick(200);
        Assert.Equal([false, false, true, true], cluster.Members.Select(member => member.Status.TicksWithoutLeader >= 100));

        cluster.Heal();
        cluster.Tick(10);
        Assert.All(cluster.Members, member => Assert.InRange(member.Status.TicksWithoutLeader, 0, 10));
    }
}
