// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>The store makes a write wait until its files have caught up.</summary>
public sealed class StalledStoreTests
{
    [Fact]
    public void A_leader_with_a_slow_store_stays_and_is_not_sick()
    {
        var cluster = new TestCluster().Elect();
        var writes = Stall(cluster[1]);
        var put = cluster[1].Put("a", "1");

        for (var tick = 0; tick < 60; tick++)
        {
            cluster[1].Node.ReportStoreProgress();
            cluster.Tick();
        }

        Assert.Equal((Role.Leader, Ailment.None), (cluster[1].Status.Consensus.Role, cluster[1].Status.Consensus.Ailment));
        Assert.Equal((null, "1"), (cluster[1].Get("a"), cluster[2].Get("a")));
        writes.Dequeue()();
        Assert.Null(cluster.Complete(put).Error);
    }

    [Fact]
    public void A_leader_whose_store_writes_nothing_resigns_and_its_requests_time_out()
    {
        var cluster = new TestCluster().Elect();
        Stall(cluster[1]);
        var put = cluster[1].Put("a", "1");

        cluster.TickUntil(() => !cluster[1].Status.IsLeader, ticksMax: 30);

        Assert.Equal(Ailment.StalledStore, cluster[1].Status.Consensus.Ailment);
        cluster.TickUntil(() => put.IsCompleted, ticksMax: 70);
        Assert.False(cluster.GetRejection(put).IsDefiniteError);
    }

    [Fact]
    public void A_follower_receives_no_more_than_it_can_apply()
    {
        var cluster = new TestCluster(configure: static options =>
            options with { Consensus = options.Consensus with { AppendBytesInFlightMax = 10_000 } }).Elect();
        var writes = Stall(cluster[3]);

        for (var number = 0; number < 100; number++)
        {
            cluster.Complete(cluster[1].Put($"k{number}", new string('v', 1_000)));
            cluster.Tick();
        }

        var status = cluster[3].Status.Consensus;
        Assert.InRange(status.Last.Index.Value - status.Applied.Value, 10UL, 25UL);
        Assert.Equal(Ailment.StalledStore, status.Ailment);
        cluster[3].State.MayStall = false;
        writes.Dequeue()();
        cluster.TickUntil(() => cluster[3].Get("k99") is not null);
    }

    [Fact]
    public void A_compaction_takes_turns_with_the_writes()
    {
        var cluster = new TestCluster(members: 1, static options => options with { CompactionBatchSize = 1 }).Elect();
        for (var number = 0; number < 5; number++)
            cluster.Complete(cluster[1].Put("a", $"{number}"));
        var writes = Stall(cluster[1]);
        var compact = cluster[1].Node.ProposeAsync(new() { Compact = new() { Revision = 6 } });
        cluster.Settle();
        writes.Dequeue()();
        cluster.Complete(compact);
        var removed = cluster[1].Node.WaitForCompactionAsync();

        var puts = Enumerable.Range(0, 20).Select(number =>
        {
            var put = cluster[1].Put("b", $"{number}");
            cluster.Settle();
            writes.Dequeue()();
            return put;
        }).ToList();

        Assert.True(removed.IsCompletedSuccessfully && puts[2].IsCompletedSuccessfully);
    }

    private static Queue<Action> Stall(TestMember member)
    {
        member.State.MayStall = true;
        return member.BackgroundQueue = new();
    }
}
