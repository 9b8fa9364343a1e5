// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Verifies that a removed member closes its client streams and stops, no matter how it learns of its removal.</summary>
public sealed class RemovalTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static PutRequest Put => new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8("value") };

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(2, true)]
    public async Task Closes_all_streams_and_exits_with_code_0(int members, bool removesLeader)
    {
        await using var cluster = await LocalCluster.StartAsync(members);
        var leader = await cluster.WaitForLeaderAsync();
        var removed = removesLeader ? leader : cluster.Members.First(member => member != leader);
        var others = cluster.Members.Where(member => member != removed).ToList();
        using var streams = await ClientStreams.OpenAsync(cluster, removed);

        // The removed member itself processes the request, and must still respond to it.
        await new Cluster.ClusterClient(cluster.GetChannel(removed))
            .MemberRemoveAsync(new() { ID = await IdAsync(cluster, removed) }, cancellationToken: Stop);

        await streams.EndAsUnavailableAsync();
        Assert.Equal(0, await removed.Process!.WaitForExitAsync());
        Assert.Contains("has been removed from cluster", removed.Process.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(" fail: ", removed.Process.Output, StringComparison.Ordinal);
        await LocalCluster.WaitUntilAsync("the remaining members accept writes", others[0], async () =>
            await new KV.KVClient(cluster.GetChannel(others[0])).PutAsync(Put, deadline: DateTime.UtcNow.AddSeconds(5)) is not null);

        cluster.Start(removed, "existing");

        Assert.Equal(0, await removed.Process.WaitForExitAsync());
        Assert.Contains("has been removed from cluster", removed.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Learns_from_a_peer_that_it_was_removed_while_it_was_down()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var removed = cluster.Members[2];
        var id = await IdAsync(cluster, removed);
        await removed.Process!.KillAsync();
        await RemoveAsync(cluster, cluster.Members[0], id);

        cluster.Start(removed);

        Assert.Equal(0, await removed.Process.WaitForExitAsync());
        Assert.Contains("source: member", removed.Process.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_learner_stops()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var learner = await AddLearnerAsync(cluster);

        await RemoveAsync(cluster, cluster.Members[0], await IdAsync(cluster, learner));

        Assert.Equal(0, await learner.Process!.WaitForExitAsync());
    }

    /// <summary>The peer does not exist, so the joining member never receives a snapshot.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_joining_member_knows_its_role_and_its_peers_before_the_first_snapshot(bool isLearner)
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var joining = cluster.Members[0];
        cluster.Start(joining, "await");
        var self = new Member { ID = 8, IsLearner = isLearner, PeerURLs = { joining.PeerUrl } };
        var voter = new Member { ID = 9, Name = "voter", PeerURLs = { "http://127.0.0.1:1" } };
        var bootstrap = new Bootstrap.BootstrapClient(cluster.GetPeerChannel(joining));
        await LocalCluster.WaitUntilAsync("the member is initialized", joining, async () =>
            await bootstrap.InitializeAsync(new() { ClusterId = 7, MemberId = self.ID, Members = { self, voter } }) is not null);

        var status = await new Maintenance.MaintenanceClient(cluster.GetChannel(joining)).StatusAsync(new(), cancellationToken: Stop);
        using var http = new HttpClient();
        var listed = System.Text.Json.Nodes.JsonNode.Parse(await http.GetStringAsync($"{joining.PeerUrl}/members", Stop))!.AsArray();

        Assert.Equal(isLearner, status.IsLearner);
        Assert.Equal([joining.PeerUrl, voter.PeerURLs[0]], listed.Select(member => (string?)member!["peerURLs"]![0]));
    }

    [Fact]
    public async Task A_removed_member_managed_by_the_operator_keeps_running_but_rejects_clients()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var removed = cluster.Members[2];
        await removed.Process!.KillAsync();
        cluster.Start(removed, "await");
        await cluster.WaitUntilReadyAsync(removed);
        var id = await IdAsync(cluster, removed);
        using (var streams = await ClientStreams.OpenAsync(cluster, removed))
        {
            await RemoveAsync(cluster, cluster.Members[0], id);
            await streams.EndAsUnavailableAsync();
        }

        await ServesNoClientsAsync(cluster, removed, id);
        await removed.Process.KillAsync();
        cluster.Start(removed, "await");
        await ServesNoClientsAsync(cluster, removed, id);
        Assert.Equal(0, await removed.Process.TerminateAsync());
    }

    private static async Task ServesNoClientsAsync(LocalCluster cluster, LocalMember removed, ulong id)
    {
        using var http = new HttpClient { BaseAddress = new Uri(removed.MetricsUrl) };
        await LocalCluster.WaitUntilAsync("the removed member responds", removed, async () =>
            (await http.GetAsync("/livez", Stop)).StatusCode == HttpStatusCode.OK);
        foreach (var path in new[] { "/readyz", "/readyz/follows_leader", "/health", "/health?serializable=true" })
        {
            using var response = await http.GetAsync(path, Stop);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
            Assert.Contains(
                "this member has been removed from the cluster", await response.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
        }

        // The operator detects the stale volume by its stored identity.
        var identity = await new Bootstrap.BootstrapClient(cluster.GetPeerChannel(removed)).IdentityAsync(new(), cancellationToken: Stop);
        Assert.Equal((IdentityResponse.Types.State.Initialized, id), (identity.State, identity.MemberId));

        // Dashboards and alerts must not count the removed member as a member without a leader.
        Assert.DoesNotContain("etcd_server_has_leader", await http.GetStringAsync("/metrics", Stop), StringComparison.Ordinal);
        var kv = new KV.KVClient(cluster.GetChannel(removed));
        var read = await Assert.ThrowsAsync<RpcException>(() => kv.RangeAsync(new() { Key = Put.Key, Serializable = true }).ResponseAsync);
        var write = await Assert.ThrowsAsync<RpcException>(() => kv.PutAsync(Put).ResponseAsync);
        Assert.Equal((StatusCode.Unavailable, StatusCode.Unavailable), (read.StatusCode, write.StatusCode));
    }

    private static async Task<LocalMember> AddLearnerAsync(LocalCluster cluster)
    {
        var learner = cluster.AddMember("learner");
        await new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]))
            .MemberAddAsync(new() { PeerURLs = { learner.PeerUrl }, IsLearner = true }, cancellationToken: Stop);
        cluster.Start(learner, "existing");
        await cluster.WaitUntilReadyAsync(learner);
        return learner;
    }

    private static async Task<ulong> IdAsync(LocalCluster cluster, LocalMember member) =>
        (await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).StatusAsync(new(), cancellationToken: Stop)).Header.MemberId;

    private static async Task RemoveAsync(LocalCluster cluster, LocalMember by, ulong id) =>
        await new Cluster.ClusterClient(cluster.GetChannel(by)).MemberRemoveAsync(new() { ID = id }, cancellationToken: Stop);

    /// <summary>Holds one open stream for each long-lived streaming method.</summary>
    private sealed class ClientStreams : IDisposable
    {
        private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _watch;
        private readonly AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> _keepAlive;
        private readonly AsyncServerStreamingCall<Protocol.Etcd.Elections.LeaderResponse> _observe;

        private ClientStreams(LocalCluster cluster, LocalMember member)
        {
            var channel = cluster.GetChannel(member);
            _watch = new Watch.WatchClient(channel).Watch(cancellationToken: Stop);
            _keepAlive = new Lease.LeaseClient(channel).LeaseKeepAlive(cancellationToken: Stop);
            _observe = new Protocol.Etcd.Elections.Election.ElectionClient(channel)
                .Observe(new() { Name = ByteString.CopyFromUtf8("election") }, cancellationToken: Stop);
        }

        public static async Task<ClientStreams> OpenAsync(LocalCluster cluster, LocalMember member)
        {
            var streams = new ClientStreams(cluster, member);
            await streams._watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Put.Key } }, Stop);
            Assert.True(await streams._watch.ResponseStream.MoveNext(Stop));
            await streams._keepAlive.RequestStream.WriteAsync(new() { ID = 7 }, Stop);
            Assert.True(await streams._keepAlive.ResponseStream.MoveNext(Stop));
            return streams;
        }

        public async Task EndAsUnavailableAsync()
        {
            foreach (var next in new[]
            {
                _watch.ResponseStream.MoveNext(Stop), _keepAlive.ResponseStream.MoveNext(Stop), _observe.ResponseStream.MoveNext(Stop),
            })
            {
                var end = await Assert.ThrowsAsync<RpcException>(() => next.WaitAsync(TimeSpan.FromSeconds(30), Stop));
                Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (end.StatusCode, end.Status.Detail));
            }
        }

        public void Dispose()
        {
            _watch.Dispose();
            _keepAlive.Dispose();
            _observe.Dispose();
        }
    }
}
