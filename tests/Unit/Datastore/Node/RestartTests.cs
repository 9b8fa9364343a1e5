// SPDX-License-Identifier: Apache-2.0

using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

public sealed class RestartTests
{
    [Fact]
    public void Entries_that_were_not_flushed_are_applied_again_after_a_crash()
    {
        var cluster = new TestCluster().Elect();
        for (var i = 0; i < 20; i++)
            cluster.Complete(cluster.Leader.Put("counter", $"{i}"));

        cluster.Tick();
        var before = cluster[2].Fingerprint();
        cluster[2].Restart();
        Assert.Equal(1, cluster[2].Node.Store.Revision);
        cluster.AssertSameState();
        Assert.Equal(before, cluster[2].Fingerprint());
        Assert.Equal(21, cluster[2].Node.Store.Revision);
    }

    [Fact]
    public void Acknowledged_writes_survive_a_crash_of_all_members()
    {
        var cluster = new TestCluster(configure: options => options with { SnapshotEntries = 7, CatchUpEntries = 3 }).Elect();
        for (var i = 0; i < 40; i++)
            cluster.Complete(cluster.Leader.Put($"k{i}", $"{i}"));

        foreach (var member in cluster.Running.ToList())
            member.Restart();

        cluster.TickUntil(() => cluster.Running.Any(member => member.Status.IsLeader));
        cluster.AssertSameState();
        Assert.All(Enumerable.Range(0, 40), i => Assert.Equal($"{i}", cluster[2].Get($"k{i}")));
        Assert.Equal(41, cluster[2].Node.Store.Revision);
    }

    [Fact]
    public void Compaction_keeps_the_entries_that_were_applied_during_the_flush()
    {
        var cluster = new TestCluster(members: 1, configure: options => options with { SnapshotEntries = 10, CatchUpEntries = 2 }).Elect();
        var flushes = cluster[1].State.Flushes;
        cluster[1].State.PausesFlushes = true;
        for (var i = 0; i < 40; i++)
            cluster.Complete(cluster[1].Put($"k{i}", $"{i}"));

        Assert.Equal(flushes + 1, cluster[1].State.Flushes);
        cluster[1].State.CompleteFlush();
        cluster.Settle();
        Assert.Equal(1, cluster[1].Status.Counters.Compactions);

        // The entries written after that flush started exist only in the log, because the next flush has not completed.
        cluster[1].Restart();
        Assert.InRange(cluster[1].Node.Store.Revision, 10, 30);
        cluster.Elect();
        Assert.All(Enumerable.Range(0, 40), i => Assert.Equal($"{i}", cluster[1].Get($"k{i}")));
    }

    [Fact]
    public void A_single_member_cluster_keeps_its_data_across_a_restart()
    {
        var cluster = new TestCluster(members: 1).Elect();
        cluster.Complete(cluster.Leader.Put("a", "1"));
        cluster[1].Restart();
        cluster.Elect();
        Assert.Equal("1", cluster[1].Get("a"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void Writes_are_neither_lost_nor_repeated_under_random_faults(int seed)
    {
        var random = new Random(seed);
        var cluster = new TestCluster(configure: options => options with { SnapshotEntries = 5, CatchUpEntries = 2, LagFactorMax = 2 });
        var writes = new Dictionary<string, Task>();
        var nextKey = 0;
        for (var step = 0; step < 400; step++)
        {
            var member = cluster[(ulong)random.Next(1, 4)];
            switch (random.Next(12))
            {
                case 0:
                    member.Restart();
                    break;
                case 1:
                    member.Log.IsPaused = !member.Log.IsPaused;
                    break;
                case 2:
                    cluster.Network.Isolate(member.Id);
                    break;
                case 3 or 4:
                    cluster.Network.Heal();
                    break;
                case 5 or 6 or 7:
                    cluster.Tick(random.Next(1, 12));
                    break;
                default:
                    var key = $"k{nextKey++}";
                    writes[key] = member.Put(key, key);
                    break;
            }

            if (random.Next(2) == 0)
                cluster.Settle();

            Assert.Null(member.Failure);
        }

        cluster.Network.Heal();
        foreach (var member in cluster.Running)
            member.Log.IsPaused = false;

        cluster.TickUntil(() => cluster.Running.Any(member => member.Status.IsLeader));
        cluster.Tick(80);
        cluster.AssertSameState();
        var present = writes.Keys.Where(key => cluster[1].Get(key) is not null).ToHashSet();
        Assert.All(writes.Where(write => write.Value.IsCompletedSuccessfully), write => Assert.Contains(write.Key, present));
        Assert.All(
            writes.Where(write => write.Value.Exception?.InnerException is RequestRejectedException { IsDefiniteError: true }),
            write => Assert.DoesNotContain(write.Key, present));
        Assert.Equal(present.Count + 1, cluster[1].Node.Store.Revision);
        Assert.Contains(writes.Values, write => write.IsCompletedSuccessfully);
    }
}
