// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using static Raft.Server.Tests.Fixtures.BulkClient;

namespace Raft.Server.Tests.Limits;

public sealed class FullMemberTests : IDisposable
{
    private readonly List<IDisposable> _open = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_admitted_connection_can_watch_and_renew_while_further_streams_and_the_largest_writes_are_refused()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=128MiB");
        var first = new BulkClient(cluster.GetChannel(cluster.Members[0]));
        var (lease, channels) = (await first.GrantAsync(), new List<GrpcChannel>());
        await first.FillAsync("large/", keys: 15_000, valueBytes: 100);
        await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (true)
            {
                var channel = Keep(GrpcChannel.ForAddress(cluster.Endpoints));
                await new BulkClient(channel).CountAsync("a");
                channels.Add(channel);
            }
        });
        Assert.InRange(channels.Count, 400, 600);

        // One connection takes all the streams that it can get before the others have any.
        var clock = new Stopwatch();
        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (true)
            {
                clock.Restart();
                await WatchAsync(channels[0]);
            }
        });
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(0.9), $"The refusal came after {clock.Elapsed}.");

        var watches = new List<IAsyncStreamReader<WatchResponse>>();
        foreach (var channel in channels[1..])
        {
            watches.Add(await WatchAsync(channel));
            var renewals = Keep(new Lease.LeaseClient(channel).LeaseKeepAlive(cancellationToken: Stop));
            await renewals.RequestStream.WriteAsync(new() { ID = lease }, Stop);
            Assert.True(await renewals.ResponseStream.MoveNext(Stop));
        }

        await first.Kv.PutAsync(new() { Key = Bytes("a") }, cancellationToken: Stop);
        foreach (var watch in watches)
        {
            Assert.True(await watch.MoveNext(Stop));
            Assert.Single(watch.Current.Events);
        }

        // The connections have borrowed the memory for a large write, and return it when they close.
        var tooLarge = await Assert.ThrowsAsync<RpcException>(() => first.DeleteAsync("large/"));
        Assert.Matches("more than 8 MiB of memory.*client connections hold a further 16 MiB", tooLarge.Status.Detail);
        Dispose();
        await LocalCluster.WaitUntilAsync(
            "the write fits", cluster.Members[0], async () => (await first.DeleteAsync("large/")).Deleted == 15_000);
    }

    public void Dispose() => _open.ForEach(static open => open.Dispose());

    private async Task<IAsyncStreamReader<WatchResponse>> WatchAsync(GrpcChannel channel)
    {
        var call = Keep(new Watch.WatchClient(channel).Watch(cancellationToken: Stop));
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a") } }, Stop);
        Assert.True(await call.ResponseStream.MoveNext(Stop));
        return call.ResponseStream;
    }

    private T Keep<T>(T open)
        where T : IDisposable
    {
        _open.Add(open);
        return open;
    }
}
