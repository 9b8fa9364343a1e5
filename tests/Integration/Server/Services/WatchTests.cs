// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

/// <summary>Tests the gRPC Watch service on all members.</summary>
public sealed class WatchTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_member_sends_all_events_since_the_requested_revision()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        await kv.PutAsync(new() { Key = Bytes("a"), Value = Bytes("1") }, cancellationToken: Stop);
        await kv.DeleteRangeAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        var watches = cluster.Members.Select(member => Open(cluster, member)).ToList();
        foreach (var watch in watches)
        {
            await watch.CreateAsync(new() { Key = Bytes("a"), StartRevision = 1, PrevKv = true });
            Assert.True((await watch.NextAsync()).Created);
            var history = await watch.EventsAsync(2);
            Assert.Equal([Event.Types.EventType.Put, Event.Types.EventType.Delete], history.Select(change => change.Type));
            Assert.Equal("1", history[1].PrevKv.Value.ToStringUtf8());
        }

        var put = await kv.PutAsync(new() { Key = Bytes("a"), Value = Bytes("2") }, cancellationToken: Stop);
        foreach (var watch in watches)
        {
            var now = Assert.Single(await watch.EventsAsync(1));
            Assert.Equal((put.Header.Revision, "2"), (now.Kv.ModRevision, now.Kv.Value.ToStringUtf8()));
            watch.Dispose();
        }
    }

    [Fact]
    public async Task Each_stream_of_a_fleet_gets_its_events_and_progress_in_order_under_constant_writes()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var watches = Enumerable.Range(0, 100).Select(_ => Open(cluster, member)).ToList();
        foreach (var watch in watches)
        {
            await watch.CreateAsync(new() { Key = Bytes("fleet") });
            Assert.True((await watch.NextAsync()).Created);
        }

        var fleet = ChangeAndReadAsync();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!fleet.IsCompleted)
                await kv.PutAsync(new() { Key = Bytes("other") }, cancellationToken: Stop);
        }));
        await fleet;
        watches.ForEach(static watch => watch.Dispose());

        async Task ChangeAndReadAsync()
        {
            List<long> revisions = [];
            for (var change = 0; change < 20; change++)
                revisions.Add((await kv.PutAsync(new() { Key = Bytes("fleet") }, cancellationToken: Stop)).Header.Revision);

            // Only half of the streams ask for progress, which wakes them at once.
            var asking = watches[..50];
            await Task.WhenAll(asking.Select(static watch => watch.Call.RequestStream.WriteAsync(new() { ProgressRequest = new() }, Stop)));
            foreach (var watch in watches)
            {
                List<long> received = [];
                while (received.Count < revisions.Count)
                {
                    var events = (await watch.NextAsync()).Events;
                    Assert.NotEmpty(events);
                    received.AddRange(events.Select(static change => change.Kv.ModRevision));
                }

                Assert.Equal(revisions, received);
                if (asking.Contains(watch))
                    Assert.InRange((await watch.NextAsync()).Header.Revision, revisions[^1], long.MaxValue);
            }
        }
    }

    [Fact]
    public async Task Rejects_watchers_with_the_same_reasons_as_etcd()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        for (var value = 0; value < 5; value++)
        {
            await kv.PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        }

        await kv.CompactAsync(new() { Revision = 4 }, cancellationToken: Stop);
        using var watch = Open(cluster, cluster.Members[0]);
        await watch.CreateAsync(new() { Key = Bytes("b"), RangeEnd = Bytes("a") });
        var rejected = await watch.NextAsync();
        Assert.Equal(
            (true, true, -1, "mvcc: watcher range is empty"),
            (rejected.Created, rejected.Canceled, rejected.WatchId, rejected.CancelReason));

        await watch.CreateAsync(new() { Key = Bytes("a"), WatchId = 7 });
        Assert.Equal(7, (await watch.NextAsync()).WatchId);
        await watch.CreateAsync(new() { Key = Bytes("a"), WatchId = 7 });
        Assert.Equal("mvcc: duplicate watch ID provided on the WatchStream", (await watch.NextAsync()).CancelReason);

        await watch.CreateAsync(new() { Key = Bytes("a"), StartRevision = 2 });
        Assert.True((await watch.NextAsync()).Created);
        var compacted = await watch.NextAsync();
        Assert.Equal((true, 4), (compacted.Canceled, compacted.CompactRevision));

        await watch.Call.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = 7 } }, Stop);
        var canceled = await watch.NextAsync();
        Assert.Equal((7, true, 0), (canceled.WatchId, canceled.Canceled, canceled.CompactRevision));
    }

    [Fact]
    public async Task Watches_that_are_canceled_before_a_half_close_do_not_use_up_the_streams()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-open-calls=128");
        for (var cycle = 0; cycle < 300; cycle++)
        {
            using var watch = Open(cluster, cluster.Members[0]);
            await watch.CreateAsync(new() { Key = Bytes("a"), WatchId = 7 });
            await watch.Call.RequestStream.WriteAsync(new() { CancelRequest = new() { WatchId = 7 } }, Stop);
            await watch.Call.RequestStream.CompleteAsync();

            Assert.True((await watch.NextAsync()).Created);
            Assert.True((await watch.NextAsync()).Canceled);
            await watch.AssertEndsAsync();
        }
    }

    [Fact]
    public async Task A_half_closed_stream_continues_as_long_as_it_has_a_watch()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        await kv.PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        await kv.CompactAsync(new() { Revision = 2 }, cancellationToken: Stop);
        using OpenWatch current = Open(cluster, cluster.Members[0]), compacted = Open(cluster, cluster.Members[0]);
        await current.CreateAsync(new() { Key = Bytes("a") });
        await compacted.CreateAsync(new() { Key = Bytes("a"), StartRevision = 1 });
        foreach (var watch in new[] { current, compacted })
        {
            await watch.Call.RequestStream.CompleteAsync();
            Assert.True((await watch.NextAsync()).Created);
        }

        Assert.Equal(2, (await compacted.NextAsync()).CompactRevision);
        await compacted.AssertEndsAsync();
        for (var revision = 3; revision < 6; revision++)
        {
            await kv.PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
            Assert.Equal(revision, Assert.Single(await current.EventsAsync(1)).Kv.ModRevision);
        }
    }

    [Fact]
    public async Task Fragments_large_responses_and_responds_to_progress_requests()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--max-request-bytes=100000");
        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        using var watch = Open(cluster, cluster.Members[0]);
        await watch.CreateAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("b"), Fragment = true, PrevKv = true });
        await watch.NextAsync();
        for (var round = 0; round < 2; round++)
        {
            await kv.TxnAsync(
                new()
                {
                    Success =
                    {
                        Enumerable.Range(0, 3).Select(key => new RequestOp
                        {
                            RequestPut = new() { Key = Bytes($"a{key}"), Value = ByteString.CopyFrom(new byte[30_000]) },
                        }),
                    },
                },
                cancellationToken: Stop);
        }

        var responses = new List<WatchResponse>();
        while (responses.Sum(response => response.Events.Count) < 6)
        {
            responses.Add(await watch.NextAsync());
        }

        Assert.Contains(responses, response => response.Fragment);
        Assert.False(responses[^1].Fragment);
        await watch.Call.RequestStream.WriteAsync(new() { ProgressRequest = new() }, Stop);
        var progress = await watch.NextAsync();
        Assert.Equal((-1, 3, 0), (progress.WatchId, progress.Header.Revision, progress.Events.Count));
    }

    [Fact]
    public async Task Rejects_calls_that_require_a_leader_when_there_is_none()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        using var watch = new OpenWatch(
            new Watch.WatchClient(cluster.GetChannel(cluster.Members[0])).Watch(new Metadata { { "hasleader", "true" } }));
        await watch.CreateAsync(new() { Key = Bytes("a") });
        await watch.NextAsync();
        await cluster.Members[1].Process!.KillAsync();
        await cluster.Members[2].Process!.KillAsync();
        var ended = await Assert.ThrowsAsync<RpcException>(watch.NextAsync);
        Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (ended.StatusCode, ended.Status.Detail));

        // Without a leader, every service rejects the calls that carry the hasleader metadata. Other calls are not rejected.
        var channel = cluster.GetChannel(cluster.Members[0]);
        var needed = new Metadata { { "hasleader", "true" } };
        await AssertRejectedAsync(
            new Maintenance.MaintenanceClient(channel).StatusAsync(new(), needed, cancellationToken: Stop).ResponseAsync);
        await AssertRejectedAsync(
            new Maintenance.MaintenanceClient(channel).Snapshot(new(), needed, cancellationToken: Stop).ResponseStream.MoveNext(Stop));
        await AssertRejectedAsync(new Cluster.ClusterClient(channel).MemberListAsync(new(), needed, cancellationToken: Stop).ResponseAsync);
        await AssertRejectedAsync(new Auth.AuthClient(channel).AuthStatusAsync(new(), needed, cancellationToken: Stop).ResponseAsync);
        await AssertRejectedAsync(
            new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 60 }, needed, cancellationToken: Stop).ResponseAsync);
        await AssertRejectedAsync(
            new KV.KVClient(channel).RangeAsync(
                new() { Key = Bytes("a"), Serializable = true }, needed, cancellationToken: Stop).ResponseAsync);
        Assert.Equal(3, (await new Cluster.ClusterClient(channel).MemberListAsync(new(), cancellationToken: Stop)).Members.Count);

        static async Task AssertRejectedAsync(Task call)
        {
            var rejection = await Assert.ThrowsAsync<RpcException>(() => call);
            Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (rejection.StatusCode, rejection.Status.Detail));
        }
    }

    /// <summary>The long timeout keeps the survivor within its first election for the whole test.</summary>
    [Fact]
    public async Task Accepts_a_watch_that_requires_a_leader_during_an_election()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        await Task.WhenAll(cluster.Members.Select(static member => member.Process!.KillAsync()));
        var member = cluster.Members[0];
        cluster.Start(member, options: ["--election-timeout=50000", "--heartbeat-interval=1000"]);
        var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
        await LocalCluster.WaitUntilAsync(
            "the member has no leader", member, async () => (await maintenance.StatusAsync(new(), cancellationToken: Stop)).Leader == 0);

        using var watch = new OpenWatch(
            new Watch.WatchClient(cluster.GetChannel(member)).Watch(new Metadata { { "hasleader", "true" } }));
        await watch.CreateAsync(new() { Key = Bytes("a") });

        cluster.Members[1..].ForEach(cluster.Restart);
        await cluster.WaitUntilReadyAsync();
        Assert.True((await watch.NextAsync()).Created);
        await new KV.KVClient(cluster.GetChannel(member)).PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        Assert.Single((await watch.NextAsync()).Events);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static OpenWatch Open(LocalCluster cluster, LocalMember member) =>
        new(new Watch.WatchClient(cluster.GetChannel(member)).Watch(cancellationToken: Stop));

    private sealed class OpenWatch(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call) : IDisposable
    {
        public AsyncDuplexStreamingCall<WatchRequest, WatchResponse> Call => call;

        public Task CreateAsync(WatchCreateRequest request) => call.RequestStream.WriteAsync(new() { CreateRequest = request }, Stop);

        public async Task<WatchResponse> NextAsync()
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            timeout.CancelAfter(TimeSpan.FromSeconds(60));
            Assert.True(await call.ResponseStream.MoveNext(timeout.Token));
            return call.ResponseStream.Current;
        }

        public async Task AssertEndsAsync()
        {
            Assert.False(await call.ResponseStream.MoveNext(Stop).WaitAsync(TimeSpan.FromSeconds(60), Stop));
            Assert.Equal(StatusCode.OK, call.GetStatus().StatusCode);
        }

        public async Task<List<Event>> EventsAsync(int count)
        {
            var events = new List<Event>();
            while (events.Count < count)
            {
                events.AddRange((await NextAsync()).Events);
            }

            return events;
        }

        public void Dispose() => call.Dispose();
    }
}
