// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>Tests log compaction and snapshots (Raft paper, §7).</summary>
public sealed class SnapshotTests
{
    // A cluster that compacts its log after 10 entries.
    private readonly TestCluster _cluster = new TestCluster(
        configure: static options => options with { SnapshotEntries = 10, CatchUpEntries = 5, LagFactorMax = 2 }).Elect();

    [Fact]
    public void Compaction_keeps_the_log_length_bounded()
    {
        Write(100);
        Assert.All(_cluster.Running, static member =>
        {
            var status = member.Status.Consensus;
            Assert.InRange(status.Last.Index.Value - status.Base.Index.Value, 5ul, 16ul);
            Assert.Equal(member.Log.Base, status.Base);
            Assert.True(member.Status.Counters.Compactions > 0);
        });
    }

    [Fact]
    public void A_follower_receives_a_snapshot_if_its_next_entry_has_been_compacted()
    {
        var log = CompactWithoutMember3();
        _cluster[3].Start(log);
        _cluster.TickUntil(HasMember3CaughtUp);
        Assert.Equal(1, _cluster[3].Status.Counters.SnapshotsInstalled);
        _cluster.AssertSameState();

        _cluster.Complete(_cluster.Leader.Put("after", "v"));
        _cluster.AssertSameState();
    }

    [Fact]
    public void A_member_recovers_from_a_crash_between_installing_a_snapshot_and_resetting_the_log()
    {
        var log = CompactWithoutMember3();
        _cluster[3].Start(log);
        _cluster[3].Log.IsPaused = true;
        _cluster.TickUntil(() => _cluster[3].Status.Counters.SnapshotsInstalled == 1);
        _cluster[3].Restart();
        _cluster.TickUntil(HasMember3CaughtUp);
        _cluster.AssertSameState();
    }

    [Fact]
    public void A_leader_keeps_its_term_while_it_takes_a_slow_snapshot()
    {
        var log = CompactWithoutMember3();
        var (leader, term) = (_cluster.Leader, _cluster.Leader.Status.Consensus.Term);
        var background = leader.BackgroundQueue = [];
        _cluster[3].Start(log);
        _cluster.TickUntil(() => background.Count > 0);
        var put = leader.Put("meanwhile", "v");

        _cluster.Tick(100);
        Assert.Equal((0, false), (leader.Status.Counters.SnapshotsSent, put.IsCompleted));
        leader.BackgroundQueue = null;
        background.Dequeue()();

        _cluster.Complete(put);
        _cluster.TickUntil(HasMember3CaughtUp);
        Assert.Equal((term, 1), (_cluster.Leader.Status.Consensus.Term, leader.Status.Counters.SnapshotsSent));
        _cluster.AssertSameState();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_follower_answers_the_leader_but_keeps_its_log_until_a_snapshot_is_durable(bool crashes)
    {
        var (log, follower) = (CompactWithoutMember3(), _cluster[3]);
        var background = follower.BackgroundQueue = [];
        follower.Start(log);
        _cluster.TickUntil(() => background.Count > 0);

        _cluster.Tick(15);
        Assert.Equal(log.Base, follower.Log.Base);
        Assert.True(_cluster.Leader.Status.Consensus.Progress[follower.Id].RecentlyActive);
        follower.BackgroundQueue = null;
        if (crashes)
            follower.Restart();
        else
            background.Dequeue()();

        _cluster.Complete(_cluster.Leader.Put("after", "v"));
        _cluster.TickUntil(HasMember3CaughtUp);
        _cluster.AssertSameState();
    }

    [Fact]
    public void The_log_keeps_the_entries_that_an_active_follower_needs()
    {
        _cluster.Network.Drops = message => message.To == _cluster[3].Id && message.Kind == MessageKind.AppendRequest;
        Write(14);
        _cluster.Network.Drops = static _ => false;
        _cluster.TickUntil(HasMember3CaughtUp);
        Assert.Equal(0, _cluster[3].Status.Counters.SnapshotsInstalled);
        _cluster.AssertSameState();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_that_cannot_take_a_snapshot_warns_and_tries_again(bool isInputOutputError)
    {
        var (log, leader) = (CompactWithoutMember3(), _cluster.Leader);
        leader.State.SnapshotError = isInputOutputError ? new IOException("Refused.") : new UnauthorizedAccessException("Refused.");
        _cluster[3].Start(log);
        _cluster.TickUntil(() => leader.Warnings.Count > 0);
        Assert.EndsWith("Refused.", leader.Warnings[0], StringComparison.Ordinal);
        _cluster.Complete(leader.Put("meanwhile", "v"));

        leader.State.SnapshotError = null;
        _cluster.TickUntil(HasMember3CaughtUp);
        _cluster.AssertSameState();
    }

    [Fact]
    public void A_backup_does_not_contain_later_writes()
    {
        _cluster.Complete(_cluster.Leader.Put("a", "1"));
        var snapshot = (MemoryState.Snapshot)_cluster.Complete(_cluster.Leader.Node.TakeSnapshotAsync()).Files;
        _cluster.Complete(_cluster.Leader.Put("a", "2"));
        using var view = new KeyValueStore(snapshot.Content).OpenView();
        Assert.Equal(2, view.Revision);
    }

    /// <summary>Stops member 3 and writes until the log no longer contains the entries that it needs.</summary>
    /// <returns>The log of member 3.</returns>
    private Ports.RecoveredLog CompactWithoutMember3()
    {
        var log = _cluster[3].Crash();
        Write(50);
        _cluster.Tick(25); // the leader considers the member inactive and no longer keeps entries for it
        Write(50);
        return log;
    }

    private void Write(int count)
    {
        for (var i = 0; i < count; i++)
            _cluster.Complete(_cluster.Leader.Put($"k{i}", "v"));
    }

    private bool HasMember3CaughtUp() => _cluster[3].Status.Consensus.Applied == _cluster.Leader.Status.Consensus.Applied;
}
