// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Tests.Fakes;

namespace Raft.Node.Tests;

/// <summary>
/// Verifies that the leader sends commit-index updates immediately, or piggybacks them on the next append request when writes are frequent.
/// </summary>
public sealed class CommitBatchingTests
{
    private readonly TestCluster _cluster = new TestCluster().Elect();

    [Fact]
    public void All_members_apply_a_single_write_without_a_tick()
    {
        _cluster.Tick();
        _cluster.Complete(_cluster.Leader.Put("a", "1"));
        Assert.All(_cluster.Running, member => Assert.Equal("1", member.Get("a")));
    }

    [Fact]
    public void Frequent_writes_do_not_need_separate_commit_index_updates()
    {
        _cluster.Tick();
        var single = CountMessages(() => _cluster.Complete(_cluster.Leader.Put("a", "1")));
        WriteFrequently();
        var frequent = CountMessages(() => _cluster.Complete(_cluster.Leader.Put("a", "2")));

        // Each of the two followers receives an append request and sends a response. A separate commit-index update doubles the number of
        // messages.
        Assert.Equal(8, single);
        Assert.Equal(4, frequent);
    }

    [Fact]
    public void A_deferred_commit_index_update_is_sent_within_two_polls()
    {
        WriteFrequently();
        _cluster.Complete(_cluster.Leader.Put("a", "last"));
        Assert.True(_cluster.Leader.Node.DefersCommitUpdates);
        Assert.DoesNotContain(_cluster.Followers, member => member.Get("a") == "last");
        Poll();
        Poll();
        Assert.All(_cluster.Running, member => Assert.Equal("last", member.Get("a")));
    }

    [Fact]
    public void A_read_on_a_follower_does_not_wait_for_a_deferred_commit_index()
    {
        WriteFrequently();
        _cluster.Complete(_cluster.Leader.Put("a", "last"));

        var read = _cluster.Follower.Node.ReadBarrierAsync();
        _cluster.Settle();

        Assert.True(read.IsCompletedSuccessfully);
        Assert.Equal("last", _cluster.Follower.Get("a"));
    }

    [Fact]
    public void Idle_followers_acknowledge_new_entries_before_they_apply_earlier_ones()
    {
        WriteFrequently();
        var follower = _cluster.Follower;
        var applied = new List<string?>();
        _cluster.Network.OnSend = message =>
        {
            if (message.Kind == MessageKind.AppendResponse && message.From == follower.Id)
                applied.Add(follower.Get("a"));
        };
        _cluster.Complete(_cluster.Leader.Put("a", "first"));
        _cluster.Complete(_cluster.Leader.Put("a", "second"));
        Assert.DoesNotContain("first", applied);
        Assert.Equal("first", follower.Get("a"));
    }

    [Fact]
    public void Follower_apply_lag_stays_bounded_under_continuous_writes()
    {
        _cluster.Network.Isolate(_cluster[3].Id);
        WriteFrequently();
        var follower = _cluster[2];
        follower.Log.IsPaused = true;
        for (var i = 0; i < 20; i++)
        {
            // The next append request arrives before the previous write is durable.
            _ = _cluster.Leader.Put("a", $"{i}");
            _cluster.Settle();
            if (i > 0)
            {
                follower.Log.SyncOldest();
                _cluster.Settle();
            }
        }

        var lag = _cluster.Leader.Status.Consensus.Applied.Value - follower.Status.Consensus.Applied.Value;
        Assert.InRange(lag, 0UL, 3UL);
    }

    [Fact]
    public void Writes_through_a_follower_do_not_wait_for_a_poll()
    {
        WriteFrequently();
        _cluster.Complete(_cluster.Follower.Put("a", "1"));
        Assert.Equal("1", _cluster.Follower.Get("a"));
    }

    [Fact]
    public void Batching_stops_when_writes_become_rare()
    {
        WriteFrequently();
        Assert.True(_cluster.Leader.Node.DefersCommitUpdates);
        _cluster.Tick(2);
        Assert.False(_cluster.Leader.Node.DefersCommitUpdates);
        Assert.All(_cluster.Running, member => Assert.Equal(_cluster.Leader.Status.Consensus.Commit, member.Status.Consensus.Applied));
    }

    private void WriteFrequently()
    {
        for (var i = 0; i < 30; i++)
            _cluster.Complete(_cluster.Leader.Put("a", $"{i}"));
    }

    private void Poll()
    {
        _cluster.Leader.Node.SendDeferredCommit();
        _cluster.Settle();
    }

    private int CountMessages(Action action)
    {
        var before = _cluster.Network.Sent.Values.Sum();
        action();
        return _cluster.Network.Sent.Values.Sum() - before;
    }
}
