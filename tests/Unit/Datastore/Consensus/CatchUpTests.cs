// SPDX-License-Identifier: Apache-2.0

using static Raft.Consensus.Tests.ModuleCluster;

namespace Raft.Consensus.Tests;

/// <summary>Tests members with slow links.</summary>
public sealed class CatchUpTests
{
    [Theory]
    [InlineData(true, Role.Leader)]
    [InlineData(false, Role.Follower)]
    public void Bytes_that_arrive_count_as_progress(bool doBytesArrive, Role role)
    {
        var cluster = Start();
        cluster.Delivers = message => message.Entries.Count == 0 || message.From != Id(1);
        cluster.Propose("large");

        for (var tick = 0; tick < 100; tick++)
        {
            foreach (var member in cluster.Members.Where(_ => doBytesArrive))
                member.Module.Receiving(Id(1));
            cluster.Tick();
        }

        Assert.Equal(role, cluster[1].Status.Role);
    }

    [Fact]
    public void Snapshots_back_off_while_the_log_is_faster_than_the_member()
    {
        var cluster = Start();
        cluster.DeliversSnapshots = false;
        cluster.Isolate(3);
        Advance(cluster);
        cluster[1].Module.Unreachable(Id(3));
        cluster.Heal();
        var pauses = new List<int>();

        for (var transfer = 1; transfer <= 7; transfer++)
        {
            pauses.Add(0);
            for (; cluster.Sent.Count(IsSnapshot) < transfer; pauses[^1]++)
                cluster.Tick();

            var (snapshot, state) = cluster[1].TakeSnapshot();
            cluster.Tick(100);
            if (transfer < 7)
                Advance(cluster);
            else
                Assert.Equal(Ailment.TooSlow, cluster[1].Status.Progress[Id(3)].Ailment);
            cluster[3].ReceiveSnapshotData(state);
            cluster[1].Module.SnapshotSent(Id(3), delivered: true);
            cluster.Inject(cluster.Sent.Last(IsSnapshot) with { Snapshot = snapshot });
        }

        cluster.Tick(10);
        Assert.Equal([0, 1, 2, 3, 4, 4, 4], pauses.Select(static ticks => ticks / 100));
        Assert.Equal(Ailment.None, cluster[1].Status.Progress[Id(3)].Ailment);
        Assert.Equal(cluster[1].Commands, cluster[3].Commands);

        static bool IsSnapshot(Message message) => message.Kind == MessageKind.SnapshotRequest;
    }

    private static ModuleCluster Start()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Tick(2);
        return cluster;
    }

    private static void Advance(ModuleCluster cluster)
    {
        cluster.Propose("a");
        cluster[1].Compact(cluster.Propose("b").Index);
    }
}
