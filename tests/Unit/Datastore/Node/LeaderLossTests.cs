// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>Tests the outcome of a write whose leader is replaced before the write is committed.</summary>
public sealed class LeaderLossTests
{
    [Fact]
    public void A_write_that_a_new_leader_replaces_fails_with_a_definite_error()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[1].Id);
        var lost = cluster[1].Put("a", "lost");
        cluster.TickUntil(() => cluster.Running.Any(member => member != cluster[1] && member.Status.IsLeader));
        cluster.Complete(cluster.Leader.Put("a", "kept"));
        Assert.False(lost.IsCompleted);

        cluster.Network.Heal();
        cluster.TickUntil(() => lost.IsCompleted);
        var rejection = cluster.GetRejection(lost);
        Assert.Equal(NodeError.LeaderChanged, rejection.Error);
        Assert.True(rejection.IsDefiniteError);
        cluster.AssertSameState();
        Assert.Equal("kept", cluster[1].Get("a"));
    }

    [Fact]
    public void A_pending_write_superseded_by_a_snapshot_fails_with_an_ambiguous_error()
    {
        var cluster = new TestCluster(
            configure: options => options with { SnapshotEntries = 10, CatchUpEntries = 5, LagFactorMax = 2 }).Elect();
        var previous = cluster[1];

        // The followers receive the entry, but their acknowledgements are dropped. They commit it after the next election, and the previous
        // leader receives its effect only as part of a snapshot.
        cluster.Network.Drops = message => message is { Kind: MessageKind.AppendResponse, Reject: false } && message.To == previous.Id;
        var write = previous.Put("a", "1");
        cluster.Settle();
        cluster.Network.Isolate(previous.Id);
        cluster.Network.Drops = static _ => false;
        cluster.TickUntil(() => cluster.Running.Any(member => member != previous && member.Status.IsLeader));
        cluster.Tick(21);
        for (var i = 0; i < 50; i++)
            cluster.Complete(cluster.Leader.Put($"k{i}", "v"));
        Assert.False(write.IsCompleted);

        cluster.Network.Heal();
        cluster.TickUntil(() => write.IsCompleted);
        Assert.Equal(1, previous.Status.Counters.SnapshotsInstalled);
        var rejection = cluster.GetRejection(write);
        Assert.Equal(NodeError.LeaderFailed, rejection.Error);
        Assert.False(rejection.IsDefiniteError);
        cluster.AssertSameState();
        Assert.Equal("1", previous.Get("a"));
    }

    [Fact]
    public void A_write_that_remains_uncommitted_times_out_with_an_ambiguous_error()
    {
        var cluster = new TestCluster().Elect();
        cluster.Network.Isolate(cluster[1].Id);
        var write = cluster[1].Put("a", "1");
        cluster.Tick(71);
        var rejection = cluster.GetRejection(write);
        Assert.Equal(NodeError.Timeout, rejection.Error);
        Assert.False(rejection.IsDefiniteError);
        Assert.Equal(0, cluster[1].Status.PendingProposals);
    }

    [Fact]
    public void A_deposed_leader_acknowledges_a_write_that_its_successor_commits()
    {
        var cluster = new TestCluster().Elect();
        var previous = cluster[1];
        cluster.Network.Drops = message => message.Kind == MessageKind.AppendResponse;
        var write = previous.Put("a", "1");
        cluster.Settle();
        Assert.False(write.IsCompleted);

        cluster.Network.Drops = static _ => false;
        cluster.Network.Isolate(previous.Id);
        cluster.TickUntil(() => cluster.Running.Any(member => member != previous && member.Status.IsLeader));
        cluster.Network.Heal();
        cluster.TickUntil(() => write.IsCompleted);
        Assert.True(write.IsCompletedSuccessfully);
        cluster.AssertSameState();
    }
}
