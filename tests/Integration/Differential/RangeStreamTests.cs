// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Differential.Tests.Requests.KvRequests;

namespace Raft.Differential.Tests;

/// <summary>Compares streamed lists of several pages. The data of the random sequences fits into one page.</summary>
public sealed class RangeStreamTests
{
    private const int Keys = 200;
    private const int ValueBytes = 100_000;

    private static readonly RangeRequest Everything = new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    private static IEnumerable<PutRequest> Puts => Enumerable.Range(0, Keys).Select(
        number => new PutRequest { Key = KeyOf(number), Value = Bytes(new string((char)number, ValueBytes)) });

    [Fact]
    public async Task Streams_the_same_lists_as_etcd()
    {
        RangeRequest[] lists =
        [
            Everything,
            new(Everything) { Key = KeyOf(Keys / 2), Serializable = true },
            new(Everything) { Limit = Keys / 2 },
            new(Everything) { Limit = Keys - 1 },
            new(Everything) { Limit = Keys },
            new(Everything) { KeysOnly = true },
            new(Everything) { CountOnly = true },
            new(Everything) { Revision = Placeholders.Revision(-2), Limit = Keys / 2 },
            new(Everything) { Revision = Placeholders.Revision(-9) },
            new(Everything) { Revision = Placeholders.Revision(1) },
            new(Everything) { MinModRevision = Placeholders.Revision(-Keys / 2) },
            new(Everything) { SortOrder = RangeRequest.Types.SortOrder.Descend, Limit = Keys / 4 },
        ];
        await using var pair = await ServerPair.StartAsync();

        var difference = await pair.RunAsync(
        [
            .. Puts.Select(put => new CallStep(put)),
            new CallStep(new DeleteRangeRequest { Key = KeyOf(Keys / 3) }),
            new CallStep(new CompactionRequest { Revision = Placeholders.Revision(-3) }),
            .. lists.Select(list => new CallStep(list) { IsStreamed = true }),
        ]);

        Assert.True(difference is null, difference?.Summary);
    }

    [Fact]
    public async Task Writes_during_a_stream_change_neither_its_data_nor_its_header()
    {
        await using var etcd = await TestServers.StartEtcdAsync();
        await using var raft = await TestServers.StartRaftAsync();

        var expected = EtcdRelease.IsAtLeast(3, 7) ? await StreamDuringWritesAsync(etcd) : await RangeAsync(etcd);
        var actual = await StreamDuringWritesAsync(raft);

        Assert.Equal((expected.Header.Revision, expected.Count, expected.More), (actual.Header.Revision, actual.Count, actual.More));
        Assert.True(expected.Kvs.Equals(actual.Kvs), "The pairs differ.");
    }

    private static ByteString KeyOf(int number) => Bytes($"k{number:d3}");

    private static async Task<RangeResponse> RangeAsync(LocalCluster cluster)
    {
        using var channel = Open(cluster);
        return await (await FillAsync(channel)).RangeAsync(Everything);
    }

    private static async Task<RangeResponse> StreamDuringWritesAsync(LocalCluster cluster)
    {
        using var channel = Open(cluster);
        using var call = (await FillAsync(channel)).RangeStream(Everything);
        Assert.True(await call.ResponseStream.MoveNext());
        var merged = call.ResponseStream.Current.RangeResponse;
        Assert.InRange(merged.Kvs.Count, 1, Keys / 4);

        // Use another connection, because the unread pages can fill the window of this one.
        var writer = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        await writer.DeleteRangeAsync(new() { Key = KeyOf(Keys - 2) });
        await writer.PutAsync(new() { Key = KeyOf(Keys - 1) });
        await writer.PutAsync(new() { Key = KeyOf(Keys) });

        await foreach (var page in call.ResponseStream.ReadAllAsync()) merged.MergeFrom(page.RangeResponse);
        return merged;
    }

    private static GrpcChannel Open(LocalCluster cluster) =>
        GrpcChannel.ForAddress(cluster.Members[0].ClientUrl, new() { MaxReceiveMessageSize = null });

    private static async Task<KV.KVClient> FillAsync(GrpcChannel channel)
    {
        var kv = new KV.KVClient(channel);
        foreach (var put in Puts) await kv.PutAsync(put);
        return kv;
    }
}
