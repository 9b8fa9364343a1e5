// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Verifies that expensive commands run in the background and delay only the entries after them.</summary>
public sealed class ExpensiveCommandTests
{
    private readonly TestCluster _cluster = new TestCluster(configure: static options => options with { KeysPerIterationMax = 2 }).Elect();

    [Fact]
    public void The_leader_sends_heartbeats_during_an_expensive_command()
    {
        var leader = WriteKeys();
        var term = leader.Status.Consensus.Term;
        PauseCommands();
        var delete = leader.Node.ProposeAsync(DeleteAll());
        _cluster.Tick(50);
        Assert.False(delete.IsCompleted);
        Assert.True(leader.Status.IsLeader);
        Assert.Equal(term, leader.Status.Consensus.Term);
    }

    [Fact]
    public void An_expensive_command_delays_applying_later_entries_but_not_committing_them()
    {
        var leader = WriteKeys();
        PauseCommands();
        var delete = leader.Node.ProposeAsync(DeleteAll());
        var put = leader.Put("b", "after");
        var change = leader.Node.AddMemberAsync(new MemberAddRequest { PeerURLs = { "http://m9:2380" }, IsLearner = true });
        _cluster.Settle();
        Assert.Equal(leader.Status.Consensus.Last.Index, leader.Status.Consensus.Commit);
        Assert.False(put.IsCompleted);
        Assert.False(change.IsCompleted);
        Assert.Equal("0", leader.Get("a"));

        ResumeCommands();
        Assert.Equal(4, ((DeleteRangeResponse)_cluster.Complete(delete).Response!).Deleted);
        Assert.Equal(leader.Node.Store.Revision, ((PutResponse)_cluster.Complete(put).Response!).Header.Revision);
        _cluster.Complete(change);
        Assert.Null(leader.Get("a"));
        Assert.Equal("after", leader.Get("b"));
        _cluster.AssertSameState();
    }

    [Fact]
    public void A_linearizable_read_waits_for_an_expensive_command()
    {
        var leader = WriteKeys();
        PauseCommands();
        var delete = leader.Node.ProposeAsync(DeleteAll());
        _cluster.Settle();
        var read = leader.Node.ReadBarrierAsync();
        _cluster.Settle();
        Assert.False(read.IsCompleted);
        ResumeCommands();
        _cluster.Complete(read);
        _cluster.Complete(delete);
    }

    [Fact]
    public void Expensive_commands_run_sequentially()
    {
        var leader = WriteKeys();
        PauseCommands();
        var first = leader.Node.ProposeAsync(DeleteAll());
        var second = leader.Node.ProposeAsync(DeleteAll());
        _cluster.Settle();
        Assert.Single(leader.BackgroundQueue!);
        ResumeCommands();
        Assert.Equal(4, ((DeleteRangeResponse)_cluster.Complete(first).Response!).Deleted);
        Assert.Equal(0, ((DeleteRangeResponse)_cluster.Complete(second).Response!).Deleted);
    }

    [Fact]
    public void A_snapshot_is_sent_only_when_the_store_matches_the_applied_record()
    {
        var cluster = new TestCluster(
            configure: static options => options with { KeysPerIterationMax = 2, SnapshotEntries = 3, CatchUpEntries = 0 }).Elect();
        var leader = cluster.Leader;
        var log = cluster[3].Crash();
        for (var i = 0; i < 20; i++)
            cluster.Complete(leader.Put($"{i}", "0"));

        cluster.Tick(20);
        leader.BackgroundQueue = [];
        var delete = leader.Node.ProposeAsync(DeleteAll());
        cluster.Settle();
        leader.State.PausesFlushes = true;
        var flushes = leader.State.Flushes;
        cluster[3].Start(log);
        cluster.TickUntil(() => leader.State.Flushes > flushes);

        // The flush for the snapshot completes while the command runs. The store then contains the command's changes, but its applied index
        // does not cover them yet.
        leader.State.CompleteFlush();
        leader.State.PausesFlushes = false;
        leader.BackgroundQueue.Dequeue()();
        leader.BackgroundQueue = null;
        cluster.Complete(delete);
        cluster.TickUntil(() => cluster[3].Status.Consensus.Applied == leader.Status.Consensus.Applied || cluster[3].Failure is not null);
        Assert.Null(cluster[3].Failure);
        cluster.AssertSameState();
    }

    [Fact]
    public void Entries_after_an_expensive_command_are_applied_in_limited_batches()
    {
        var cluster = new TestCluster(configure: static options => options with
        {
            KeysPerIterationMax = 0,
            Consensus = new ConsensusOptions { Id = options.Consensus.Id, Random = options.Consensus.Random, CommittedEntriesMax = 10 },
        }).Elect();
        var leader = cluster.Leader;
        cluster.Complete(leader.Put("a", "0"));
        leader.BackgroundQueue = [];
        var delete = leader.Node.ProposeAsync(DeleteAll());
        var puts = Enumerable.Range(0, 55).Select(i => leader.Put("b", $"{i}")).ToList();
        cluster.Settle();
        var batches = leader.State.Batches;
        leader.BackgroundQueue.Dequeue()();
        cluster.Complete(delete);
        Assert.All(puts, put => cluster.Complete(put));
        Assert.Equal(batches + 1 + 6, leader.State.Batches);
        cluster.AssertSameState();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000)]
    public void Slow_batches_of_cheap_commands_continue_in_later_iterations(int entriesPerBatch)
    {
        var now = 0L;
        var cluster = new TestCluster(members: 1, configure: options => options with
        {
            UnixTimeMs = () => now += 10,
            Consensus = options.Consensus with { CommittedEntriesMax = entriesPerBatch },
        }).Elect();
        var leader = cluster.Leader;
        var revision = leader.Node.Store.Revision;
        var puts = Enumerable.Range(0, 100).Select(i => leader.Put("a", $"{i}")).ToList();

        while (leader.Node.RunIteration() | leader.Log.Sync())
        {
            Assert.InRange(leader.Node.Store.Revision - revision, 0, 5);
            revision = leader.Node.Store.Revision;
        }

        Assert.All(puts, static put => Assert.True(put.IsCompletedSuccessfully));
        Assert.Equal("99", leader.Get("a"));
    }

    [Fact]
    public void A_snapshot_is_not_installed_while_an_expensive_command_is_running()
    {
        var cluster = new TestCluster(
            configure: static options => options with { KeysPerIterationMax = 0, SnapshotEntries = 3, CatchUpEntries = 0 }).Elect();
        cluster.Complete(cluster.Leader.Put("a", "0"));
        cluster.Tick(2);
        var follower = cluster[3];
        follower.BackgroundQueue = [];
        cluster.Complete(cluster.Leader.Node.ProposeAsync(DeleteAll()));
        cluster.Tick(2);
        cluster.Network.Isolate(follower.Id);
        for (var i = 0; i < 20; i++)
            cluster.Complete(cluster.Leader.Put($"{i}", "0"));

        cluster.Tick(60);
        cluster.Network.Heal();
        cluster.Tick(20);
        Assert.Equal(0, follower.Status.Counters.SnapshotsInstalled);
        follower.BackgroundQueue.Dequeue()();
        follower.BackgroundQueue = null;
        cluster.TickUntil(() => follower.Status.Counters.SnapshotsInstalled == 1);
        Assert.Null(follower.Failure);
        cluster.AssertSameState();
    }

    [Fact]
    public void A_failed_expensive_command_stops_the_member()
    {
        var leader = WriteKeys();
        PauseCommands();
        _ = leader.Node.ProposeAsync(DeleteAll());
        _cluster.Settle();
        leader.State.IsBroken = true;
        leader.BackgroundQueue!.Dequeue()();
        leader.Node.RunIteration();
        Assert.IsType<IOException>(leader.Failure);
    }

    [Fact]
    public void Pending_writes_complete_after_a_leadership_transfer()
    {
        var leader = WriteKeys();
        PauseCommands();
        var delete = leader.Node.ProposeAsync(DeleteAll());
        var before = leader.Put("b", "before");
        _cluster.Settle();
        var transfer = leader.Node.TransferLeadershipAsync(new MemberId(2));
        _cluster.Settle();
        Assert.True(transfer.IsCompletedSuccessfully);
        var after = leader.Put("c", "after");
        _cluster.Settle();
        ResumeCommands();
        _cluster.Complete(delete);
        _cluster.Complete(before);
        _cluster.Complete(after);
        _cluster.AssertSameState();
    }

    [Fact]
    public void Revoking_a_lease_with_many_keys_runs_in_the_background()
    {
        var leader = _cluster.Leader;
        _cluster.Complete(leader.Node.ProposeAsync(new Command { LeaseGrant = new LeaseGrantRequest { ID = 5, TTL = 60 } }));
        foreach (var key in "abc")
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key.ToString()), Lease = 5 };
            _cluster.Complete(leader.Node.ProposeAsync(new Command { Put = put }));
        }

        PauseCommands();
        var revoke = leader.Node.ProposeAsync(new Command { LeaseRevoke = new LeaseRevokeRequest { ID = 5 } });
        _cluster.Settle();
        Assert.Single(leader.BackgroundQueue!);
        ResumeCommands();
        _cluster.Complete(revoke);
        Assert.Null(leader.Get("a"));
    }

    [Fact]
    public void Commands_with_few_keys_run_in_the_event_loop()
    {
        var leader = WriteKeys();
        PauseCommands();
        var range = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("c") };
        _cluster.Complete(leader.Node.ProposeAsync(new Command { DeleteRange = range }));
        Assert.Empty(leader.BackgroundQueue!);
    }

    private TestMember WriteKeys()
    {
        foreach (var key in "abcd")
            _cluster.Complete(_cluster.Leader.Put(key.ToString(), "0"));

        return _cluster.Leader;
    }

    private static Command DeleteAll() => new()
    {
        DeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) },
    };

    private void PauseCommands()
    {
        _cluster.Tick(2);
        foreach (var member in _cluster.Running)
            member.BackgroundQueue = [];
    }

    private void ResumeCommands()
    {
        foreach (var member in _cluster.Running)
        {
            var paused = member.BackgroundQueue;
            member.BackgroundQueue = null;
            while (paused?.TryDequeue(out var command) == true)
                command();
        }
    }
}
