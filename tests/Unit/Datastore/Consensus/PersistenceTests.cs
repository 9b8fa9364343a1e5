// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>
/// Verifies that messages are held until the writes they depend on are durable, however many writes are in flight (Raft paper, figure 2;
/// thesis, §10.2.1).
/// </summary>
public class PersistenceTests
{
    [Fact]
    public void A_member_sends_its_vote_only_after_it_is_durable_figure_2()
    {
        var cluster = new ModuleCluster(3);
        cluster[1].SyncsImmediately = false;
        cluster[1].Module.Receive(
            new Message { Kind = MessageKind.VoteRequest, From = ModuleCluster.Id(2), To = ModuleCluster.Id(1), Term = new Term(1) });

        Assert.Empty(cluster[1].Work());
        cluster[1].Sync(1);

        Assert.Equal(MessageKind.VoteResponse, Assert.Single(cluster[1].Work()).Kind);
        Assert.Equal(ModuleCluster.Id(2), cluster[1].DurableState.Vote);
    }

    [Fact]
    public void A_candidate_counts_its_own_vote_only_after_it_is_durable()
    {
        var cluster = new ModuleCluster(1);
        cluster[1].SyncsImmediately = false;
        cluster[1].Module.Campaign();
        cluster.Settle();
        Assert.Equal(Role.Candidate, cluster[1].Status.Role);

        cluster[1].Sync(1);

        Assert.Equal(Role.Leader, cluster[1].Status.Role);
    }

    [Fact]
    public void A_follower_acknowledges_entries_only_after_they_are_durable_figure_2()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster[2].SyncsImmediately = cluster[3].SyncsImmediately = false;

        var entry = cluster.Propose("a");
        Assert.True(cluster[1].Status.Commit < entry.Index);

        cluster[2].Sync(1);
        cluster.Settle();
        Assert.Equal(entry.Index, cluster[1].Status.Commit);
    }

    [Fact]
    public void A_leader_can_commit_an_entry_before_its_own_write_completes_but_not_apply_it_thesis_10_2_1()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster[1].SyncsImmediately = false;

        var entry = cluster.Propose("a");
        Assert.Equal(entry.Index, cluster[1].Status.Commit);
        Assert.Empty(cluster[1].Commands);

        cluster[1].Sync(1);
        cluster.Settle();
        Assert.Equal(["a"], cluster[1].Commands);
    }

    [Fact]
    public void A_leader_does_not_count_its_own_entry_until_it_is_durable_thesis_10_2_1()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster[1].SyncsImmediately = cluster[2].SyncsImmediately = false;
        var entry = cluster.Propose("a");

        cluster[2].Sync(1);
        cluster.Settle();
        Assert.True(cluster[1].Status.Commit < entry.Index);

        cluster[1].Sync(1);
        Assert.Equal(entry.Index, cluster[1].Status.Commit);
    }

    [Fact]
    public void A_follower_recovers_from_a_crash_between_a_sync_and_its_acknowledgement()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster[2].SyncsImmediately = false;
        cluster.Propose("a");

        cluster[2].SyncAndCrash();
        cluster[2].Restart();
        cluster[2].SyncsImmediately = true;
        cluster.Tick(3);

        Assert.Equal(["a"], cluster[2].Commands);
    }

    [Fact]
    public void A_crash_during_a_write_loses_only_unacknowledged_entries()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        cluster[2].SyncsImmediately = false;
        var entry = cluster.Propose("a");

        cluster[2].Crash();
        cluster[2].Restart();
        Assert.True(cluster[1].Status.Commit < entry.Index);
        Assert.True(cluster[2].Status.Last.Index < entry.Index);

        cluster[2].SyncsImmediately = true;
        cluster.Tick(3);
        Assert.Equal(["a"], cluster[2].Commands);
    }

    [Fact]
    public void A_completed_write_does_not_mark_entries_as_durable_if_they_have_since_been_replaced()
    {
        var follower = new ModuleHost(
            ModuleCluster.Id(1), new Configuration([ModuleCluster.Id(1), ModuleCluster.Id(2), ModuleCluster.Id(3)], []), Options)
        {
            SyncsImmediately = false,
        };

        // Two writes are in flight. The first contains 1@1 and 2@1; the second replaces 2@1 with the committed entry 2@2.
        follower.Module.Receive(Append(from: 2, term: 1, previous: (0, 0), commit: 0, (1, 1), (1, 2)));
        follower.Work();
        follower.Module.Receive(Append(from: 3, term: 2, previous: (1, 1), commit: 2, (2, 2)));
        follower.Work();
        Assert.Equal(2, follower.WritesInFlight);

        follower.Sync(1);
        Assert.Equal(["1@1"], ApplyAll(follower));
        follower.Sync(1);
        Assert.Equal(["1@1", "2@2"], ApplyAll(follower));
    }

    [Fact]
    public void An_entry_that_was_removed_and_appended_again_is_durable_only_after_the_last_write()
    {
        var follower = new ModuleHost(
            ModuleCluster.Id(1), new Configuration([ModuleCluster.Id(1), ModuleCluster.Id(2), ModuleCluster.Id(3)], []), Options)
        {
            SyncsImmediately = false,
        };
        follower.Module.Receive(Append(from: 2, term: 1, previous: (0, 0), commit: 0, (1, 1), (1, 2)));
        follower.Work();
        follower.Module.Receive(Append(from: 3, term: 2, previous: (1, 1), commit: 0, (2, 2)));
        follower.Work();
        follower.Module.Receive(Append(from: 2, term: 3, previous: (1, 1), commit: 2, (1, 2), (3, 3)));
        follower.Work();

        // The first write contains 2@1 as well, but the second write will overwrite that entry.
        follower.Sync(1);
        Assert.Equal(["1@1"], ApplyAll(follower));
        follower.Sync(2);
        Assert.Equal(["1@1", "2@1"], ApplyAll(follower));
    }

    [Fact]
    public void A_write_issued_before_a_snapshot_does_not_mark_later_entries_as_durable()
    {
        var follower = new ModuleHost(
            ModuleCluster.Id(1), new Configuration([ModuleCluster.Id(1), ModuleCluster.Id(2), ModuleCluster.Id(3)], []), Options)
        {
            SyncsImmediately = false,
        };

        // Three writes are in flight: entries 1 to 5 of term 1, a snapshot up to 3@2 that replaces them, and the committed
        // entries after it.
        follower.Module.Receive(Append(from: 2, term: 1, previous: (0, 0), commit: 0, (1, 1), (1, 2), (1, 3), (1, 4), (1, 5)));
        follower.Work();
        follower.ReceiveSnapshotData([]);
        follower.Module.Receive(new Message
        {
            Kind = MessageKind.SnapshotRequest,
            From = ModuleCluster.Id(3),
            To = ModuleCluster.Id(1),
            Term = new Term(2),
            Snapshot = new SnapshotMetadata(new EntryId(new Term(2), new LogIndex(3)), follower.Status.Configuration),
        });
        follower.Work();
        follower.Module.Receive(Append(from: 3, term: 2, previous: (2, 3), commit: 5, (2, 4), (2, 5)));
        follower.Work();
        Assert.Equal(3, follower.WritesInFlight);

        follower.Sync(2);
        Assert.Empty(ApplyAll(follower));
        follower.Sync(1);
        Assert.Equal(["4@2", "5@2"], ApplyAll(follower));
    }

    [Fact]
    public void A_restarted_member_infers_the_commit_index_from_the_second_to_last_configuration_change()
    {
        var change = new ConfigurationChange(ConfigurationChangeKind.AddLearner, ModuleCluster.Id(9), default).Encode();
        LogEntry[] log =
        [
            new(new EntryId(new Term(1), new LogIndex(1)), EntryKind.ConfigurationChange, change),
            new(new EntryId(new Term(1), new LogIndex(2)), EntryKind.ConfigurationChange, change),
        ];

        var module = new ConsensusModule(
            Options(ModuleCluster.Id(1)),
            new RecoveredState(
                new HardState(new Term(1), MemberId.None, LogIndex.Zero), EntryId.Zero, log, LogIndex.Zero,
                new Configuration([ModuleCluster.Id(1)], [])));

        Assert.Equal(new LogIndex(1), module.Status.Commit);
    }

    [Fact]
    public void A_member_does_not_start_if_the_applied_index_exceeds_the_last_log_index()
    {
        var state = new RecoveredState(default, EntryId.Zero, [], new LogIndex(5), Configuration.Empty);

        Assert.Throws<ArgumentException>(() => new ConsensusModule(Options(ModuleCluster.Id(1)), state));
    }

    private static ConsensusOptions Options(MemberId id) => new() { Id = id, Random = _ => 0 };

    private static List<string> ApplyAll(ModuleHost member)
    {
        member.Work();
        return member.AppliedIds;
    }

    private static Message Append(
        ulong from, ulong term, (ulong Term, ulong Index) previous, ulong commit, params (ulong Term, ulong Index)[] entries) => new()
        {
            Kind = MessageKind.AppendRequest,
            From = ModuleCluster.Id(from),
            To = ModuleCluster.Id(1),
            Term = new Term(term),
            Log = new EntryId(new Term(previous.Term), new LogIndex(previous.Index)),
            Commit = new LogIndex(commit),
            Entries = [.. entries.Select(entry => new LogEntry(
            new EntryId(new Term(entry.Term), new LogIndex(entry.Index)), EntryKind.Command,
            ModuleCluster.Bytes($"{entry.Index}@{entry.Term}")))],
        };
}
