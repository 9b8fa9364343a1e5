// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Raft.Client;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Tests.Services;

/// <summary>A Go client moves from a learner to its next endpoint only after the code that its own version of etcd uses.</summary>
public sealed class LearnerTests
{
    private const string VersionKey = "client-api-version";

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private static readonly (string? Version, StatusCode Code)[] Clients =
    [
        (null, StatusCode.Unavailable), ("unknown", StatusCode.Unavailable), ("3.4", StatusCode.Unavailable),
        ("3.5", StatusCode.Unavailable), ("3.6", StatusCode.FailedPrecondition), ("3.7", StatusCode.FailedPrecondition),
        ("3.10", StatusCode.FailedPrecondition), ("4.0", StatusCode.FailedPrecondition),
    ];

    [Fact]
    public async Task A_learner_refuses_each_kind_of_call_with_the_code_of_the_client()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var channel = cluster.GetChannel(await cluster.AddLearnerAsync());
        var kv = new KV.KVClient(channel);
        Func<Metadata, Task>[] calls =
        [
            client => kv.PutAsync(new() { Key = Key }, client).ResponseAsync,
            client => kv.RangeAsync(new() { Key = Key }, client).ResponseAsync,
            client => kv.TxnAsync(new(), client).ResponseAsync,
            client => kv.RangeStream(new() { Key = Key }, client).ResponseStream.MoveNext(),
            client => new Cluster.ClusterClient(channel).MemberListAsync(new(), client).ResponseAsync,
            client => new Protocol.Etcd.Locks.Lock.LockClient(channel).LockAsync(new() { Name = Key }, client).ResponseAsync,
        ];
        Func<Metadata, Task>[] streams =
        [
            client => new Watch.WatchClient(channel).Watch(client).ResponseStream.MoveNext(),
            client => new Lease.LeaseClient(channel).LeaseKeepAlive(client).ResponseStream.MoveNext(),
        ];

        foreach (var (version, code) in Clients)
        {
            await Assert.AllAsync([.. calls, .. streams], async call =>
            {
                var refusal = await Assert.ThrowsAsync<RpcException>(() => call(version is null ? [] : [new(VersionKey, version)]));
                var expected = streams.Contains(call) ? StatusCode.Unavailable : code;
                Assert.Equal((version, expected, NodeError.NotForLearner.Message), (version, refusal.StatusCode, refusal.Status.Detail));
                Assert.True(refusal.IsMemberDown(), "Our own clients must try another member, too.");
            });
        }
    }

    /// <summary>The services check a published status, which can be older than the event loop's knowledge.</summary>
    [Fact]
    public void A_refusal_by_the_event_loop_has_the_same_code() => Assert.All(Clients, client =>
    {
        var context = new DefaultHttpContext { Request = { Headers = { [VersionKey] = client.Version } } };

        Assert.Equal(client.Code, RpcErrors.FromRejection(new RequestRejectedException(NodeError.NotForLearner), context)?.StatusCode);
    });

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Etcdctl_writes_although_one_of_its_endpoints_is_a_learner()
    {
        const int Puts = 12; // each one starts at a random endpoint
        await using var cluster = await LocalCluster.StartAsync(1);
        await cluster.AddLearnerAsync();

        for (var i = 0; i < Puts; i++)
        {
            Assert.StartsWith("OK", await Etcdctl.RunRecentAsync(cluster.Endpoints, "put", "key", "value"), StringComparison.Ordinal);
        }
    }
}
