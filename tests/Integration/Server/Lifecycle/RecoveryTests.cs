// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies that members keep their identities and all acknowledged writes across restarts and crashes.</summary>
public sealed class RecoveryTests
{
    [Fact]
    [Trait("Needs", "programs")]
    public async Task Acknowledged_writes_survive_when_the_leader_is_killed()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var survivors = string.Join(',', cluster.Members.Where(member => member != leader).Select(member => member.ClientUrl));
        for (var i = 0; i < 10; i++)
        {
            await Etcdctl.RunAsync(leader.ClientUrl, "put", $"before{i}", "x");
        }

        await leader.Process!.KillAsync();
        await LocalCluster.WaitUntilAsync("the other members accept writes", cluster.Members.First(member => member != leader), async () =>
            (await Etcdctl.TryAsync(survivors, "put", "after", "x")).ExitCode == 0);
        cluster.Start(leader);
        await cluster.WaitUntilReadyAsync(leader);

        Assert.Equal("11\n", CountOf(await Etcdctl.RunAsync(leader.ClientUrl, "get", "--prefix", "", "--keys-only")));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task A_cluster_keeps_all_writes_when_all_members_are_killed()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        for (var i = 0; i < 10; i++)
        {
            await Etcdctl.RunAsync(cluster.Endpoints, "put", $"key{i}", "x");
        }

        await Task.WhenAll(cluster.Members.Select(member => member.Process!.KillAsync()));
        cluster.StartAll();
        foreach (var member in cluster.Members)
        {
            await cluster.WaitUntilReadyAsync(member);
        }

        Assert.Equal("10\n", CountOf(await Etcdctl.RunAsync(cluster.Endpoints, "get", "--prefix", "", "--keys-only")));
    }

    [Fact]
    public async Task A_stopping_leader_transfers_leadership_first()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(follower));
        var term = (await maintenance.StatusAsync(new())).RaftTerm;

        Assert.Equal(0, await leader.Process!.TerminateAsync());

        Assert.Contains("Ready to stop", leader.Process.Output, StringComparison.Ordinal);
        var next = await maintenance.StatusAsync(new());
        Assert.Equal(term + 1, next.RaftTerm);
        Assert.NotEqual(0ul, next.Leader);
    }

    [Fact]
    public async Task An_uninitialized_member_waits_for_its_identity_and_never_changes_it()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var member = cluster.Members[0];
        cluster.Start(member, "await");
        var bootstrap = new Bootstrap.BootstrapClient(cluster.GetPeerChannel(member));
        await LocalCluster.WaitUntilAsync("the member responds", member, async () =>
            (await bootstrap.IdentityAsync(new())).State == IdentityResponse.Types.State.Awaiting);
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") };
        var rejection = await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(put).ResponseAsync);
        Assert.Equal(StatusCode.Unavailable, rejection.StatusCode);

        var request = new InitializeRequest { ClusterId = 7, MemberId = 8, FormNewCluster = true };
        await bootstrap.InitializeAsync(request);
        await bootstrap.InitializeAsync(request);
        await cluster.WaitUntilReadyAsync(member);
        await kv.PutAsync(put);

        request.ClusterId = 9;
        var other = await Assert.ThrowsAsync<RpcException>(() => bootstrap.InitializeAsync(request).ResponseAsync);
        Assert.Equal(StatusCode.FailedPrecondition, other.StatusCode);
        await member.Process!.KillAsync();
        cluster.Start(member, "await");
        await cluster.WaitUntilReadyAsync(member);
        var identity = await bootstrap.IdentityAsync(new());
        Assert.Equal((7ul, 8ul), (identity.ClusterId, identity.MemberId));
        Assert.Equal("v", (await kv.RangeAsync(new RangeRequest { Key = put.Key })).Kvs[0].Value.ToStringUtf8());
    }

    [Fact]
    public async Task Rejects_members_of_other_clusters()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        using var client = new TcpClient("127.0.0.1", new Uri(cluster.Members[0].PeerUrl).Port);
        var hello = new PeerFrame { ClusterId = 1, From = 2, To = 3 }.ToByteArray();

        await client.GetStream().WriteAsync((byte[])[.. "RAFT/1\r\n"u8, 0, 0, 0, (byte)hello.Length, .. hello]);
        var length = new byte[4];
        while (length[3] == 0)
        {
            await client.GetStream().ReadExactlyAsync(length);
        }

        var response = new byte[length[3]];
        await client.GetStream().ReadExactlyAsync(response);

        var rejection = PeerReply.Parser.ParseFrom(response).Rejection;
        Assert.Equal(Rejection.Types.Reason.WrongIdentity, rejection.Reason);
        Assert.Contains("belongs to cluster", rejection.Message, StringComparison.Ordinal);
    }

    private static string CountOf(string keys) => keys.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length + "\n";
}
