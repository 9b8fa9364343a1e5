// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests;

[Trait("Needs", "programs")]
public sealed class RevisionWatchTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Returns_each_deletion_of_a_prefix_although_its_connection_breaks_or_falls_silent(bool isEtcd, bool isSilent)
    {
        await using var server = await LocalCluster.StartAsync(isEtcd ? Etcd : ServerProgram.Raft);
        await using var relay = new TcpRelay(server.Members[0].ClientPort);
        using var cluster = new ClusterClient([new(new(relay.Url))]);
        var direct = server.GetChannel(server.Members[0]).CreateCallInvoker();
        var first = await PutAsync(direct, "app/a");
        await using var watch = Open(cluster, KeyInterval.FromPrefix("app/"), first, onlyDeletions: true);
        await ReadAsync(watch, first);

        foreach (var connection in relay.Connections)
            (isSilent ? (Action)connection.Silence : connection.Break)();
        await new KV.KVClient(direct).DeleteRangeAsync(new() { Key = Bytes("app/a") });
        await PutAsync(direct, "app/b");
        var parts = await ReadAsync(watch, await PutAsync(direct, "other"));

        var deletion = Assert.Single(parts.SelectMany(static part => part.Changes));
        Assert.Equal(("app/a", first + 1), (deletion.Kv.Key.ToStringUtf8(), deletion.Kv.ModRevision));
    }

    [Fact]
    public async Task Starts_a_revision_again_that_a_broken_connection_has_cut()
    {
        await using var server = await LocalCluster.StartAsync(size: 1);
        await using var relay = new TcpRelay(server.Members[0].ClientPort) { BytesPerSecond = 1_000_000 };
        using var cluster = new ClusterClient([new(new(relay.Url))]);
        var direct = server.GetChannel(server.Members[0]).CreateCallInvoker();
        var keys = Enumerable.Range(1000, 2000).Select(static number => $"{number}".PadRight(3000, 'k')).ToList();
        foreach (var chunk in keys.Chunk(100))
            await new KV.KVClient(direct).TxnAsync(new() { Success = { chunk.Select(key => new RequestOp { RequestPut = Put(key) }) } });
        var deleted = await new KV.KVClient(direct).DeleteRangeAsync(new() { Key = KeyInterval.All.Start, RangeEnd = KeyInterval.All.End });
        await using var watch = Open(cluster, KeyInterval.All, deleted.Header.Revision);

        while (!(await watch.NextAsync()).Any(static part => part.HasMore))
            Assert.Equal(deleted.Header.Revision - 1, watch.Revision);
        relay.BytesPerSecond = 0;
        foreach (var connection in relay.Connections)
            connection.Break();
        var parts = await ReadAsync(watch, deleted.Header.Revision);

        var complete = parts[parts.FindLastIndex(static part => part is { Offset: 0, Changes.Count: > 0 })..];
        Assert.Equal(keys, complete.SelectMany(static part => part.Changes).Select(static change => change.Kv.Key.ToStringUtf8()));
        Assert.Equal(complete[^1], Assert.Single(complete, static part => !part.HasMore));

        static PutRequest Put(string key) => new() { Key = Bytes(key) };
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Receives_a_response_that_takes_longer_than_it_waits_for_a_silent_member()
    {
        await using var server = await LocalCluster.StartAsync(Etcd);
        await using var relay = new TcpRelay(server.Members[0].ClientPort) { BytesPerSecond = 100_000 };
        using var cluster = new ClusterClient([new(new(relay.Url))]);
        var revision = await PutAsync(server.GetChannel(server.Members[0]).CreateCallInvoker(), "large", new('v', 700_000));
        await using var watch = Open(cluster, KeyInterval.All, revision);

        var parts = await ReadAsync(watch, revision);

        Assert.Equal(700_000, Assert.Single(parts.SelectMany(static part => part.Changes)).Kv.Value.Length);
    }

    private static RevisionWatch Open(ClusterClient cluster, KeyInterval range, long from, bool onlyDeletions = false) => new(
        cluster, range, from,
        stop => cluster.RaceAsync(
            member => range.ReadHeaderAsync(member, new CallOptions(deadline: DateTime.UtcNow.AddSeconds(2), cancellationToken: stop))),
        Stop)
    {
        OnlyDeletions = onlyDeletions,
        PartMax = (100, long.MaxValue),
    };

    private static async Task<List<SourceRevision>> ReadAsync(RevisionWatch watch, long revision)
    {
        List<SourceRevision> parts = [];
        await ReadAllAsync().WaitAsync(TimeSpan.FromMinutes(2), Stop);
        return parts;

        async Task ReadAllAsync()
        {
            while (watch.Revision < revision)
                parts.AddRange(await watch.NextAsync(revision));
        }
    }
}
