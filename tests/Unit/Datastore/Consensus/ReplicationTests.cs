// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests log replication and the commit rule (Raft paper, §5.3 and §5.4).</summary>
public class ReplicationTests
{
    private static readonly ulong[] LeadersLog = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];

    [Theory]
    [InlineData("a: lacks one entry", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6 })]
    [InlineData("b: lacks several entries", new ulong[] { 1, 1, 1, 4 })]
    [InlineData("c: has an extra entry", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6 })]
    [InlineData("d: has extra entries of a newer term", new ulong[] { 1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7 })]
    [InlineData("e: lacks entries and has conflicting ones", new ulong[] { 1, 1, 1, 4, 4, 4, 4 })]
    [InlineData("f: was the leader of two terms without committing", new ulong[] { 1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3 })]
    public void Each_follower_log_in_figure_7_converges_to_the_leader_log_section_5_3(string follower, ulong[] log)
    {
        var cluster = new ModuleCluster(3);
        var state = new HardState(new Term(7), MemberId.None, LogIndex.Zero);
        cluster[1].RestartWith(state, LeadersLog);
        cluster[2].RestartWith(state, LeadersLog);
        cluster[3].RestartWith(state, log);

        cluster.Elect(1);
        cluster.Tick(3);

        Assert.Equal(11, cluster[1].DurableLog.Count());
        Assert.True(cluster[1].DurableLog.SequenceEqual(cluster[3].DurableLog), follower);
        Assert.Equal(cluster[1].Commands, cluster[3].Commands);
    }

    [Fact]
    public void Resolving_a_log_conflict_takes_at_most_one_round_trip_per_term_section_5_3()
    {
        var cluster = new ModuleCluster(3);
        var state = new HardState(new Term(7), MemberId.None, LogIndex.Zero);
        cluster[1].RestartWith(state, [1, .. Enumerable.Repeat(6UL, 50)]);
        cluster[2].RestartWith(state, [1, .. Enumerable.Repeat(6UL, 50)]);
        cluster[3].RestartWith(state, [1, .. Enumerable.Repeat(2UL, 30), .. Enumerable.Repeat(3UL, 30)]);

        cluster.Elect(1);
        cluster.Tick(3);

        Assert.Equal(cluster[1].DurableLog, cluster[3].DurableLog);
        Assert.InRange(cluster.Sent.Count(message => message is { Kind: MessageKind.AppendResponse, Reject: true }), 1, 3);
    }

    [Fact]
    public void A_leader_does_not_commit_entries_of_earlier_terms_by_counting_replicas_figure_8()
    {
        var cluster = new ModuleCluster(3, tune: static options => options with { AppendBytesMax = 1 });
        var state = new HardState(new Term(3), MemberId.None, LogIndex.Zero);
        cluster[1].RestartWith(state, 1, 2);
        cluster[2].RestartWith(state, 1);
        cluster[3].RestartWith(state, 1);

        // The leader replicates the term 2 entry to all members, but requests that carry its term 4 entry are dropped.
        cluster.LoseEntriesOf(new Term(4));
        cluster.Elect(1);
        cluster.TickOnly(1, 3);
        Assert.All(cluster[1].Status.Progress.Values, member => Assert.True(member.Match >= new LogIndex(2)));
        Assert.Equal(LogIndex.Zero, cluster[1].Status.Commit);

        cluster.Delivers = _ => true;
        cluster.Tick(3);
        Assert.Equal(new LogIndex(3), cluster[1].Status.Commit);
    }

    [Fact]
    public void A_follower_does_not_commit_past_the_last_entry_known_to_match_the_leader_figure_2()
    {
        var cluster = new ModuleCluster(3);
        cluster[2].RestartWith(new HardState(new Term(2), MemberId.None, new LogIndex(1)), 1, 1, 2);

        // The entry that the leader committed at index 3 differs from the follower's entry at that index.
        cluster[2].Module.Receive(new Message
        {
            Kind = MessageKind.AppendRequest,
            From = ModuleCluster.Id(1),
            To = ModuleCluster.Id(2),
            Term = new Term(3),
            Log = new EntryId(new Term(1), new LogIndex(2)),
            Commit = new LogIndex(3),
        });
        cluster[2].Work();

        Assert.Equal(new LogIndex(2), cluster[2].Status.Commit);
        Assert.Equal(["1@1", "2@1"], cluster[2].AppliedIds);
    }

    [Fact]
    public void A_follower_receives_the_entries_that_it_missed_during_a_partition()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        var commands = Enumerable.Range(0, 20).Select(i => $"w{i}").ToList();
        commands.ForEach(command => cluster.Propose(command));

        cluster.Heal();
        cluster.Tick(3);

        Assert.Equal(commands, cluster[3].Commands);
    }

    [Fact]
    public void The_uncommitted_entries_of_a_deposed_leader_are_replaced_section_5_3()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(1);
        cluster[1].Module.Propose(ModuleCluster.Bytes("lost"));
        cluster.Tick(15);
        Assert.Equal(Role.Leader, cluster[2].Status.Role);
        cluster.Propose("kept");

        cluster.Heal();
        cluster.Tick(3);

        Assert.All(cluster.Members, member => Assert.Equal(["kept"], member.Commands));
    }

    [Fact]
    public void Commands_proposed_between_two_outputs_share_an_append_request()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        var before = cluster.Sent.Count;

        for (var i = 0; i < 100; i++)
            cluster[1].Module.Propose(ModuleCluster.Bytes($"{i}"));
        cluster.Settle();

        var appends = cluster.Sent.Skip(before).Where(message => message.Kind == MessageKind.AppendRequest && message.Entries.Count > 0);
        Assert.Equal(2, appends.Count());
        Assert.All(cluster.Members, member => Assert.Equal(100, member.Commands.Count()));
    }

    [Fact]
    public void The_leader_resends_a_lost_append_request()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster.Propose("a");
        cluster.Heal();

        cluster.Tick(4);

        Assert.Equal(["a"], cluster[3].Commands);
    }

    [Fact]
    public void The_number_of_append_requests_in_flight_is_limited()
    {
        var cluster = new ModuleCluster(3, tune: options => options with { AppendsInFlightMax = 4, AppendBytesMax = 100 });
        cluster.Elect(1);
        cluster.Delivers = message => message.From != ModuleCluster.Id(3) || message.Kind != MessageKind.AppendResponse;
        var before = cluster.Sent.Count;

        for (var i = 0; i < 50; i++)
            cluster.Propose(new string('x', 90));

        Assert.Equal(4, cluster.Sent.Skip(before).Count(message => message.To == ModuleCluster.Id(3) && message.Entries.Count > 0));
        Assert.Equal(50, cluster[2].Commands.Count());
    }

    [Fact]
    public void The_size_of_the_committed_entries_in_one_output_is_limited()
    {
        var cluster = new ModuleCluster(1, tune: options => options with { CommittedBytesMax = 1000 });
        cluster.Elect(1);
        cluster[1].SyncsImmediately = false;
        for (var i = 0; i < 10; i++)
            cluster[1].Module.Propose(new byte[400]);
        var output = cluster[1].Module.TakeOutput();
        cluster[1].Module.Persisted(output.PersistSequence);

        var committed = cluster[1].Module.TakeOutput().Committed;

        Assert.Equal(2, committed.Count);
        Assert.True(cluster[1].Module.HasOutput);
    }

    [Fact]
    public void The_number_of_committed_entries_in_one_output_is_limited()
    {
        var cluster = new ModuleCluster(1, tune: options => options with { CommittedEntriesMax = 3 });
        cluster.Elect(1);
        cluster[1].SyncsImmediately = false;
        for (var i = 0; i < 10; i++)
            cluster[1].Module.Propose(ModuleCluster.Bytes("x"));
        var output = cluster[1].Module.TakeOutput();
        cluster[1].Module.Persisted(output.PersistSequence);

        var committed = cluster[1].Module.TakeOutput().Committed;

        Assert.Equal(3, committed.Count);
        Assert.True(cluster[1].Module.HasOutput);
    }

    [Fact]
    public void The_leader_rejects_proposals_that_would_exceed_the_uncommitted_size_limit()
    {
        var cluster = new ModuleCluster(3, tune: options => options with { UncommittedBytesMax = 1000 });
        cluster.Elect(1);
        cluster.Isolate(1);

        Assert.Equal(ProposalOutcome.Accepted, cluster[1].Module.Propose(new byte[600]).Outcome);
        Assert.Equal(ProposalOutcome.Overloaded, cluster[1].Module.Propose(new byte[600]).Outcome);
        cluster.Heal();
        cluster.Tick(3);
        Assert.Equal(ProposalOutcome.Accepted, cluster[1].Module.Propose(new byte[600]).Outcome);
    }

    [Fact]
    public void A_follower_ignores_an_append_request_with_a_gap()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        var entry = new LogEntry(new EntryId(new Term(1), new LogIndex(9)), EntryKind.Command, default);

        cluster[2].Module.Receive(new Message
        {
            Kind = MessageKind.AppendRequest,
            From = ModuleCluster.Id(1),
            To = ModuleCluster.Id(2),
            Term = new Term(1),
            Log = new EntryId(new Term(1), new LogIndex(1)),
            Entries = [entry],
        });

        Assert.Equal(new LogIndex(1), cluster[2].Status.Last.Index);
    }
}
