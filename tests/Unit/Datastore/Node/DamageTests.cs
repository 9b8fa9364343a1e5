// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

public sealed class DamageTests
{
    [Theory]
    [InlineData(0)] // every command runs in the background
    [InlineData(1_000)]
    public void A_leader_that_cannot_apply_an_entry_resigns_and_never_skips_it(int keysPerIteration)
    {
        var cluster = Start(options => options with { KeysPerIterationMax = keysPerIteration });
        cluster[1].State.IsDamaged = true;

        var (own, forwarded) = (cluster[1].Put("a", "1"), cluster[2].Put("b", "2"));
        cluster.TickUntil(() => forwarded.IsCompleted && !cluster[1].Status.IsLeader, ticksMax: 3);
        cluster[1].State.IsDamaged = false;
        cluster.Complete(cluster[3].Put("c", "3"));

        Assert.Equal(NodeError.DamagedDuringWrite, cluster.GetRejection(own).Error);
        Assert.Null(cluster.Complete(forwarded).Error);
        Assert.Equal((1, 4), (cluster[1].Node.Store.Revision, cluster[2].Node.Store.Revision));
        Assert.Equal(NodeError.Damaged, cluster.GetRejection(cluster[1].Node.ReadBarrierAsync()).Error);
        Assert.True(cluster.GetRejection(cluster[1].Put("d", "4")).IsDefiniteError);
    }

    [Fact]
    public void A_damaged_member_with_the_only_complete_log_passes_it_on_and_stays_in_the_quorum()
    {
        var cluster = Start();
        var outdated = cluster[3].Crash();
        cluster[2].State.IsDamaged = true;
        cluster.Complete(cluster[1].Put("a", "1"));
        cluster[1].Crash();
        cluster[3].Start(outdated);

        cluster.TickUntil(() => cluster[3].Status.IsLeader);
        cluster.Complete(cluster[3].Put("b", "2"));

        Assert.Equal(("1", "2"), (cluster[3].Get("a"), cluster[3].Get("b")));
        Assert.True(cluster[2].Status.IsHalted);
    }

    [Fact]
    public void A_damaged_leader_sends_no_snapshot_and_stays_while_it_has_no_healthier_successor()
    {
        var cluster = Start(options => options with { SnapshotEntries = 2, CatchUpEntries = 0 });
        var outdated = cluster[3].Crash();
        cluster.Tick(25);
        for (var i = 0; i < 10; i++)
            cluster.Complete(cluster[1].Put("a", $"{i}"));
        cluster[2].Node.ReportDamage();
        cluster.Tick();
        cluster[1].Node.ReportDamage();
        var term = cluster[1].Status.Consensus.Term;

        cluster[3].Start(outdated);
        cluster.Tick(50);

        Assert.Equal(0, cluster.Network.Sent.GetValueOrDefault(MessageKind.SnapshotRequest));
        Assert.Equal(term, cluster[1].Status.Consensus.Term);
        Assert.Null(cluster.Complete(cluster[1].Put("b", "1")).Error);
    }

    [Fact]
    public void A_halted_member_still_learns_of_new_peers()
    {
        var cluster = Start();
        cluster[2].State.IsDamaged = true;
        cluster.Complete(cluster[1].Put("a", "1"));

        var added = cluster.Complete(cluster[1].Node.AddMemberAsync(new() { IsLearner = true, PeerURLs = { "http://new:2380" } }));
        cluster.Tick(2);

        Assert.Contains(new MemberId(added.Member.ID), cluster[2].Peers);
    }

    private static TestCluster Start(Func<NodeOptions, NodeOptions>? configure = null) =>
        new TestCluster(configure: configure).Elect();
}
