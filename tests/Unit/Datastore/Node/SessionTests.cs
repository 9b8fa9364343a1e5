// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Tests.Fakes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Tests;

/// <summary>Verifies that retries within a client session take effect exactly once (Raft thesis, §6.3).</summary>
public sealed class SessionTests
{
    [Fact]
    public void The_next_leader_returns_the_original_response_to_a_retry()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Leader);
        cluster.Network.Drops = message => message.Kind == MessageKind.AppendResponse;
        var pending = Put(cluster[1], session, 1, "first");
        cluster.Settle();
        Assert.False(pending.IsCompleted);

        cluster.Network.Drops = static _ => false;
        cluster.Network.Isolate(cluster[1].Id);
        cluster.TickUntil(() => cluster.Running.Any(member => member != cluster[1] && member.Status.IsLeader));
        var next = cluster.Leader;
        Assert.Equal(2, Revision(cluster.Complete(Put(next, session, 1, "first"))));
        Assert.Equal(2, next.Node.Store.Revision);
        cluster.Network.Heal();
        cluster.AssertSameState();
    }

    [Fact]
    public void A_leader_restored_from_a_snapshot_returns_the_original_response_to_a_retry()
    {
        var cluster = new TestCluster(
            configure: static options => options with { SnapshotEntries = 10, CatchUpEntries = 5, LagFactorMax = 2 }).Elect();
        var log = cluster[3].Crash();
        var session = Open(cluster, cluster.Leader);
        var first = cluster.Complete(Put(cluster.Leader, session, 1, "first"));
        for (var i = 0; i < 50; i++)
            cluster.Complete(cluster.Leader.Put($"k{i}", "v"));

        cluster.Tick(25);
        cluster[3].Start(log);
        cluster.TickUntil(() => cluster[3].Status.Consensus.Applied == cluster.Leader.Status.Consensus.Applied);
        Assert.Equal(1, cluster[3].Status.Counters.SnapshotsInstalled);
        _ = cluster.Leader.Node.TransferLeadershipAsync(cluster[3].Id);
        cluster.TickUntil(() => cluster[3].Status.IsLeader);

        var revision = cluster[3].Node.Store.Revision;
        Assert.Equal(first, cluster.Complete(Put(cluster[3], session, 1, "first")));
        Assert.Equal(revision, cluster[3].Node.Store.Revision);
        cluster.AssertSameState();
    }

    [Fact]
    public void Concurrent_attempts_on_several_members_take_effect_once()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Leader);
        var attempts = cluster.Running.Concat(cluster.Running).Select(member => Put(member, session, 1, "first")).ToList();
        cluster.Settle();
        Assert.All(attempts, attempt => Assert.Equal(2, Revision(cluster.Complete(attempt))));
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
        cluster.AssertSameState();
    }

    [Fact]
    public void Sessions_can_be_opened_renewed_and_closed_through_a_follower()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Follower);
        cluster.Complete(Put(cluster.Follower, session, 1, "first"));
        var renewed = cluster.Complete(cluster.Follower.Node.ProposeAsync(new Command { KeepAliveSession = new() { Session = session } }));
        Assert.Equal(60_000, Assert.IsType<KeepAliveSessionResponse>(renewed.Response).TtlMs);
        cluster.Complete(cluster.Follower.Node.ProposeAsync(new Command { CloseSession = new() { Session = session } }));

        var late = Put(cluster.Follower, session, 1, "first");
        Assert.Equal(StoreError.SessionNotFound, cluster.Complete(late).Error);
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
    }

    [Fact]
    public void A_write_that_is_retried_after_a_lost_response_takes_effect_once()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Leader);
        cluster.Network.DropsForwardedResponses = true;
        cluster.Complete(Put(cluster.Follower, session, 1, "first"));
        cluster.Network.DropsForwardedResponses = false;
        Assert.Equal(2, Revision(cluster.Complete(Put(cluster.Follower, session, 1, "first"))));
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
    }

    [Fact]
    public void Sessions_and_their_responses_survive_a_restart_of_all_members()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Leader);
        cluster.Complete(Put(cluster.Leader, session, 1, "first"));
        foreach (var member in cluster.Running.ToList())
            member.Restart();

        cluster.TickUntil(() => cluster.Running.Any(member => member.Status.IsLeader));
        Assert.Equal(2, Revision(cluster.Complete(Put(cluster.Leader, session, 1, "first"))));
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
        cluster.AssertSameState();
    }

    [Fact]
    public void A_session_expires_at_the_same_log_position_on_all_members()
    {
        var cluster = new TestCluster().Elect();
        var session = Open(cluster, cluster.Leader);
        cluster.Complete(Put(cluster.Leader, session, 1, "first"));
        cluster.Tick(601);
        var late = cluster.Complete(Put(cluster.Leader, session, 1, "first"));
        Assert.Equal(StoreError.SessionNotFound, late.Error);
        Assert.Equal(2, cluster.Leader.Node.Store.Revision);
        cluster.AssertSameState();
    }

    private static ulong Open(TestCluster cluster, TestMember member)
    {
        var result = cluster.Complete(member.Node.ProposeAsync(new Command { OpenSession = new OpenSessionRequest { TtlMs = 60_000 } }));
        return Assert.IsType<OpenSessionResponse>(result.Response).Session;
    }

    private static Task<CommandResult> Put(TestMember member, ulong session, ulong sequence, string value) => member.Node.ProposeAsync(
        new Command
        {
            Put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8(value) },
            Session = new SessionStamp { Session = session, Sequence = sequence },
        });

    private static long Revision(CommandResult result) => Assert.IsType<PutResponse>(result.Response).Header.Revision;
}
