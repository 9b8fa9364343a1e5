// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus.Tests;

/// <summary>Tests linearizable reads that bypass the log (Raft thesis, §6.4).</summary>
public class ReadIndexTests
{
    [Fact]
    public void A_read_is_released_at_the_commit_index_after_a_quorum_has_confirmed_the_leader_thesis_6_4()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        var entry = cluster.Propose("a");

        Assert.True(cluster[1].Module.RequestRead(7));
        cluster.Settle();

        Assert.Equal([new ReleasedRead(7, entry.Index)], cluster[1].Reads);
    }

    [Fact]
    public void Concurrent_reads_share_one_heartbeat_round()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        var before = cluster.Sent.Count;

        for (var i = 1UL; i <= 100; i++)
            cluster[1].Module.RequestRead(i);
        cluster.Settle();

        Assert.Equal(100, cluster[1].Reads.Count);
        Assert.Equal(2, cluster.Sent.Skip(before).Count(message => message.Kind == MessageKind.HeartbeatRequest));
    }

    [Fact]
    public void Reads_that_arrive_during_four_rounds_share_the_next_one()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Delivers = message => message.Kind != MessageKind.HeartbeatResponse;
        var before = cluster.Sent.Count;

        for (var read = 1UL; read <= 8; read++)
        {
            cluster[1].Module.RequestRead(read);
            cluster.Settle();
        }

        Assert.Equal(4 * 2, cluster.Sent.Skip(before).Count(message => message.Kind == MessageKind.HeartbeatRequest));
        Assert.Empty(cluster[1].Reads);

        // The responses were dropped. The next heartbeat completes the four rounds, and the queued reads then share a new one.
        before = cluster.Sent.Count;
        cluster.Delivers = _ => true;
        cluster.TickOnly(1, 1);
        Assert.Equal([1UL, 2, 3, 4, 5, 6, 7, 8], cluster[1].Reads.Select(read => read.Context));
        Assert.Equal(4, cluster.Sent.Skip(before).Count(message => message.Kind == MessageKind.HeartbeatRequest));
    }

    [Fact]
    public void A_partitioned_leader_drops_its_reads_when_it_steps_down()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster.Isolate(1);

        Assert.True(cluster[1].Module.RequestRead(7));
        cluster.Tick(20);

        Assert.Empty(cluster[1].Reads);
        Assert.Equal([7UL], cluster[1].DroppedReads);
    }

    [Fact]
    public void A_new_leader_releases_reads_only_after_it_has_committed_an_entry_of_its_term_thesis_6_4()
    {
        var cluster = new ModuleCluster(3) { Delivers = message => message.Entries.Count == 0 };
        cluster.Elect(1);

        cluster[1].Module.RequestRead(7);
        cluster.TickOnly(1, 5);
        Assert.Empty(cluster[1].Reads);

        cluster.Delivers = _ => true;
        cluster.Tick(3);
        Assert.Equal([7UL], cluster[1].Reads.Select(read => read.Context));
    }

    [Fact]
    public void A_delayed_response_does_not_confirm_a_later_round()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);
        cluster[1].Module.RequestRead(1);
        cluster.Settle();
        var old = cluster.Sent.Last(message => message.Kind == MessageKind.HeartbeatResponse);

        cluster.Isolate(1);
        cluster[1].Module.RequestRead(2);
        cluster.Settle();
        cluster.Inject(old);
        cluster.Settle();

        Assert.DoesNotContain(cluster[1].Reads, read => read.Context == 2);
    }

    [Fact]
    public void Heartbeat_responses_from_learners_do_not_release_reads()
    {
        var cluster = new ModuleCluster(3, learners: 2);
        cluster.Elect(1);
        cluster.Isolate(2);
        cluster.Isolate(3);

        cluster[1].Module.RequestRead(7);
        cluster.TickOnly(1, 5);

        Assert.Empty(cluster[1].Reads);
    }

    [Fact]
    public void A_single_voter_releases_reads_without_a_heartbeat_round()
    {
        var cluster = new ModuleCluster(1, learners: 1);
        cluster.Elect(1);
        cluster.Isolate(2);

        cluster[1].Module.RequestRead(7);
        cluster.Settle();

        Assert.Equal([7UL], cluster[1].Reads.Select(read => read.Context));
    }

    [Fact]
    public void A_follower_rejects_ReadIndex_requests()
    {
        var cluster = new ModuleCluster(3);
        cluster.Elect(1);

        Assert.False(cluster[2].Module.RequestRead(7));
    }
}
