// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Client.Connections;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies that members which join or leave get no clients from a load balancer.</summary>
public sealed class DrainTests
{
    [Fact]
    public async Task A_learner_fails_only_the_probe_for_voters()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var learner = await cluster.AddLearnerAsync();

        Assert.True(await IsReadyAsync(cluster.Members[0], "?voter"));
        Assert.False(await IsReadyAsync(learner, "?voter"));
        Assert.True(await IsReadyAsync(learner));
    }

    [Fact]
    public async Task A_draining_follower_fails_its_probe_and_serves_until_its_clients_reconnect()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.Single(member => member != leader);
        var routed = follower;
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = (_, stop) => HostDialer.ConnectAsync("127.0.0.1", routed.ClientPort, stop),
        };
        using var balanced = GrpcChannel.ForAddress(follower.ClientUrl, new() { HttpHandler = handler });
        var first = await PutAsync();

        foreach (var member in cluster.Members)
            await new Bootstrap.BootstrapClient(cluster.GetPeerChannel(member)).DrainAsync(new());
        Assert.Equal((true, false), (await IsReadyAsync(leader), await IsReadyAsync(follower)));
        routed = leader;
        Assert.Equal(first, await PutAsync());

        await new Bootstrap.BootstrapClient(cluster.GetPeerChannel(follower)).DrainAsync(new() { CloseConnections = true });
        await Until.TrueAsync("the client has moved", async () => await PutAsync() != first);

        async Task<ulong> PutAsync() =>
            (await new KV.KVClient(balanced).PutAsync(new() { Key = ByteString.CopyFromUtf8("key") })).Header.MemberId;
    }

    private static async Task<bool> IsReadyAsync(LocalMember member, string query = "")
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri($"{member.MetricsUrl}/readyz/follows_leader{query}"));
        return response.IsSuccessStatusCode;
    }
}
