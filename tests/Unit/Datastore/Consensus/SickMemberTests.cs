// SPDX-License-Identifier: Apache-2.0

using static Raft.Consensus.Tests.ModuleCluster;

namespace Raft.Consensus.Tests;

/// <summary>Tests members that answer heartbeats, but do not work. The election timeout is 10 ticks.</summary>
public class SickMemberTests
{
    [Fact]
    public void A_leader_with_a_stalled_disk_resigns_after_an_election_timeout_and_recovers_with_its_disk()
    {
        var cluster = Start();
        cluster[1].SyncsImmediately = false;
        cluster.Propose("a");

        cluster.Tick(10);
        Assert.Equal((Role.Leader, Ailment.None), (cluster[1].Status.Role, cluster[1].Status.Ailment));
        cluster.Tick(3);
        Assert.Equal(Ailment.StalledDisk, cluster.Leader.Status.Progress[Id(1)].Ailment);
        cluster.Tick(100);

        cluster[1].SyncsImmediately = true;
        cluster[1].Sync(int.MaxValue);
        cluster.Tick(5);
        Assert.Equal(Ailment.None, cluster[1].Status.Ailment);
    }

    [Fact]
    public void The_leadership_does_not_circle_among_members_whose_stores_are_all_stuck()
    {
        var cluster = Start();
        foreach (var member in cluster.Members)
            member.Module.IsStoreStuck = true;
        cluster.Tick(100);
        Assert.Equal(TransferResult.Started, cluster.Leader.Module.TransferLeadership(Id(3)));
        cluster.Tick(5);
        var term = cluster.Leader.Status.Term;

        cluster.Tick(200);

        Assert.Equal((term, Ailment.StalledStore), (cluster.Leader.Status.Term, cluster.Leader.Status.Ailment));
    }

    [Fact]
    public void A_stalled_leader_stays_if_the_others_cannot_commit_without_it()
    {
        var cluster = Start();
        cluster[3].Crash();
        cluster[1].SyncsImmediately = false;
        cluster.Propose("a");

        cluster.Tick(100);

        Assert.Equal((Role.Leader, Ailment.StalledDisk), (cluster[1].Status.Role, cluster[1].Status.Ailment));
        Assert.DoesNotContain(cluster.Sent, message => message.Kind == MessageKind.TimeoutNow);
    }

    [Fact]
    public void Leadership_moves_away_from_a_slow_disk_at_most_once_per_pause_in_the_whole_cluster()
    {
        var cluster = Start(options => options with { SlowResignationPauseTicks = 500 });
        WriteWithSlowDisk(cluster, cluster[1], ticks: 80);
        var successor = cluster.Leader;
        Assert.NotSame(cluster[1], successor);

        WriteWithSlowDisk(cluster, successor, ticks: 400);
        Assert.Equal((Role.Leader, Ailment.SlowDisk), (successor.Status.Role, successor.Status.Ailment));
        WriteWithSlowDisk(cluster, successor, ticks: 120);
        Assert.NotSame(successor, cluster.Leader);

        cluster.Tick(520); // without writes
        Assert.All(cluster.Members, member => Assert.Equal(Ailment.None, member.Status.Ailment));
    }

    [Fact]
    public void A_leader_whose_entries_are_lost_resigns_although_its_log_is_the_longest()
    {
        var cluster = Start();
        cluster.Delivers = message => message.From != Id(1) || message.Entries.Count == 0;
        cluster.Propose("lost");

        cluster.Tick(25);
        cluster.Propose("b");

        Assert.Equal(Ailment.CannotReplicate, cluster[1].Status.Ailment);
        Assert.All(cluster.Members, member => Assert.Equal(["b"], member.Commands));
    }

    [Fact]
    public void A_follower_that_gets_only_heartbeats_knows_that_it_is_behind()
    {
        var cluster = Start();
        cluster.Delivers = message => message.To != Id(3) || message.Entries.Count == 0;
        cluster.Propose("a");

        cluster.Tick(35);

        Assert.Equal([Ailment.None, Ailment.None, Ailment.MissingEntries], cluster.Members.Select(member => member.Status.Ailment));
    }

    [Fact]
    public void A_long_snapshot_transfer_is_no_sickness_but_failed_ones_are_and_they_back_off()
    {
        var cluster = Start();
        cluster[3].Crash();
        cluster[1].Compact(cluster.Propose("a").Index);
        cluster.DeliversSnapshots = false;
        cluster[3].Restart();

        cluster.Tick(100);
        Assert.Equal(Ailment.CatchingUp, cluster[3].Status.Ailment);

        for (var tick = 0; tick < 300; tick++)
        {
            cluster[1].Module.SnapshotSent(Id(3), delivered: false);
            cluster.Tick();
        }

        Assert.Equal(Ailment.MissingEntries, cluster[3].Status.Ailment);
        Assert.InRange(cluster.Sent.Count(message => message.Kind == MessageKind.SnapshotRequest), 5, 10);
    }

    [Fact]
    public void A_candidate_does_not_time_out_while_it_syncs_its_vote()
    {
        var cluster = Start();
        cluster[1].Crash();
        cluster[2].SyncsImmediately = false;
        cluster.TickOnly(3, 10);
        cluster[2].Module.Campaign();
        cluster.Settle();
        var term = cluster[2].Status.Term;

        cluster.TickOnly(2, 100);
        cluster[2].Sync(int.MaxValue);
        cluster.Settle();

        Assert.Equal((Role.Leader, term), (cluster[2].Status.Role, cluster[2].Status.Term));
    }

    /// <summary>The voter needs four election timeouts for each sync, and the candidate's own disk gives no hint of that.</summary>
    [Fact]
    public void Elections_get_longer_until_a_slow_vote_arrives_in_time()
    {
        var cluster = Start();
        cluster[1].Crash();
        cluster[3].SyncsImmediately = false;

        for (var sync = 0; sync < 6; sync++)
        {
            var writes = cluster[3].WritesInFlight;
            cluster.Tick(40);
            cluster[3].Sync(writes);
            cluster.Settle();
        }

        Assert.Contains(cluster.Members, member => member.IsUp && member.Status.Role == Role.Leader);
    }

    [Fact]
    public void A_sick_member_lets_a_healthy_one_campaign_first()
    {
        var cluster = Start();
        cluster[2].Module.StoreDamaged();
        cluster[1].Crash();

        cluster.Tick(20);

        Assert.Same(cluster[3], cluster.Leader);
        Assert.DoesNotContain(cluster.Sent, message => message.Kind == MessageKind.PreVoteRequest && message.From == Id(2));
    }

    private static ModuleCluster Start(Func<ConsensusOptions, ConsensusOptions>? tune = null)
    {
        var cluster = new ModuleCluster(3, tune: tune);
        cluster.Elect(1);
        cluster.Tick(3);
        return cluster;
    }

    /// <summary>Writes continuously, while each sync of one member takes four ticks.</summary>
    private static void WriteWithSlowDisk(ModuleCluster cluster, ModuleHost slow, int ticks)
    {
        slow.SyncsImmediately = false;
        for (; ticks > 0; ticks -= 4)
        {
            cluster.Propose("x");
            cluster.Tick(4);
            slow.Sync(int.MaxValue);
        }

        slow.SyncsImmediately = true;
    }
}
