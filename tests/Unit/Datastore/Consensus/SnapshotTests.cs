// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests snapshots for followers whose next log entry has already been compacted (Raft paper, §7).</summary>
public class SnapshotTests
{
    [Fact]
    public void A_follower_whose_next_entry_was_compacted_catches_up_from_a_snapshot()
    {
        var cluster = Compacted();

        cluster.Heal();
        cluster.Tick(5);
        cluster.Propose("after");

        Assert.Equal(cluster[1].Commands, cluster[3].Commands);
        Assert.Equal("after", cluster[3].Commands.Last());
        Assert.True(cluster[3].Status.Base.Index > LogIndex.Zero);
    }

    [Fact]
    public void The_leader_does_not_resend_a_snapshot_that_is_still_in_flight()
    {
        var cluster = Compacted();
        cluster.DeliversSnapshots = false;

        cluster.Heal();
        cluster.Tick(30);

        Assert.Single(cluster.Sent, message => message.Kind == MessageKind.SnapshotRequest);
        Assert.True(cluster[1].Status.Progress[ModuleCluster.Id(3)].ReceivingSnapshot);
    }

    [Fact]
    public void The_leader_resends_a_snapshot_that_was_not_delivered()
    {
        var cluster = Compacted();
        cluster.DeliversSnapshots = false;
        cluster.Heal();
        cluster.Tick(5);

        cluster[1].Module.SnapshotSent(ModuleCluster.Id(3), delivered: false);
        cluster.DeliversSnapshots = true;
        cluster.Tick(5);

        Assert.Equal(cluster[1].Commands, cluster[3].Commands);
    }

    [Fact]
    public void The_leader_resends_a_snapshot_that_was_delivered_but_not_installed()
    {
        var cluster = Compacted();
        cluster.DeliversSnapshots = false;
        cluster.Heal();
        cluster.Tick(5);

        cluster[1].Module.SnapshotSent(ModuleCluster.Id(3), delivered: true);
        cluster.DeliversSnapshots = true;
        cluster.Tick(30);

        Assert.Equal(cluster[1].Commands, cluster[3].Commands);
    }

    [Fact]
    public void A_follower_acknowledges_a_snapshot_only_after_it_is_durable()
    {
        var cluster = Compacted();
        cluster[3].SyncsImmediately = false;
        cluster.Heal();
        cluster.Tick(5);
        Assert.True(cluster[1].Status.Progress[ModuleCluster.Id(3)].ReceivingSnapshot);

        cluster[3].Sync(int.MaxValue);
        cluster[3].SyncsImmediately = true;
        cluster.Tick(2);

        Assert.False(cluster[1].Status.Progress[ModuleCluster.Id(3)].ReceivingSnapshot);
        Assert.Equal(cluster[1].Commands, cluster[3].Commands);
    }

    [Fact]
    public void A_delayed_snapshot_does_not_replace_a_newer_log()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        for (var i = 0; i < 5; i++)
            cluster.Propose($"w{i}");
        var last = cluster[2].Status.Last;

        cluster[2].Module.Receive(new Message
        {
            Kind = MessageKind.SnapshotRequest,
            From = ModuleCluster.Id(1),
            To = ModuleCluster.Id(2),
            Term = new Term(1),
            Snapshot = new SnapshotMetadata(new EntryId(new Term(1), new LogIndex(3)), cluster[1].Status.Configuration),
        });

        Assert.Null(cluster[2].Module.TakeOutput().InstallSnapshot);
        Assert.Equal(last, cluster[2].Status.Last);
    }

    [Fact]
    public void A_snapshot_that_matches_the_log_only_advances_the_commit_index_section_7()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Delivers = message => message.To != ModuleCluster.Id(2) || message.Entries.Count > 0;
        cluster.Propose("a");
        var last = cluster[2].Status.Last;
        Assert.True(cluster[2].Status.Commit < last.Index);

        cluster[2].Module.Receive(new Message
        {
            Kind = MessageKind.SnapshotRequest,
            From = ModuleCluster.Id(1),
            To = ModuleCluster.Id(2),
            Term = new Term(1),
            Snapshot = new SnapshotMetadata(last, cluster[1].Status.Configuration),
        });
        cluster.Settle();

        Assert.Equal(["a"], cluster[2].Commands);
        Assert.Equal(LogIndex.Zero, cluster[2].Status.Base.Index);
    }

    [Fact]
    public void Unapplied_entries_cannot_be_compacted()
    {
        var cluster = new ModuleCluster(1);
        cluster.Elect(1);

        Assert.Throws<InvariantViolationException>(() => cluster[1].Module.Compact(new LogIndex(5)));
    }

    // Creates a cluster in which member 3 was isolated while its peers appended and compacted ten entries.
    private static ModuleCluster Compacted()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(3);
        for (var i = 0; i < 10; i++)
            cluster.Propose($"w{i}");
        foreach (var id in new ulong[] { 1, 2 })
            cluster[id].Compact(cluster[id].Status.Applied);
        return cluster;
    }
}
