// SPDX-License-Identifier: Apache-2.0

using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.Gateway;
using static Raft.Server.Tests.Fixtures.BulkClient;

namespace Raft.Server.Tests.Services;

public sealed class ListTests
{
    [Fact]
    public async Task Concurrent_lists_are_exact_beside_writes_and_abandoned_lists()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        using var channel = GrpcChannel.ForAddress(cluster.Members[0].ClientUrl, new() { MaxReceiveMessageSize = null });
        var client = new BulkClient(channel);
        await client.FillAsync("a/", keys: 700, valueBytes: 11_000);
        await client.FillAsync("b/", keys: 3_000, valueBytes: 100);
        var revision = await client.FillAsync("c/", keys: 3, valueBytes: 1_000_000);
        var request = new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("d"), Revision = revision };
        var txn = await client.Kv.TxnAsync(new() { Success = { new RequestOp { RequestRange = request } } }, cancellationToken: stop);
        var expected = txn.Responses[0].ResponseRange.Kvs;
        Assert.Equal(3_703, expected.Count);
        Assert.True(expected.Equals((await client.Kv.RangeAsync(request, cancellationToken: stop)).Kvs));

        await Parallel.ForAsync(0, 12, new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = stop }, async (_, token) =>
        {
            using (var abandoned = client.Kv.RangeAsync(request, cancellationToken: token))
                await abandoned.ResponseHeadersAsync;
            await client.FillAsync("a/", keys: 50, valueBytes: 600);
            Assert.True(expected.Equals((await client.Kv.RangeAsync(request, cancellationToken: token)).Kvs));
        });
    }

    [Theory]
    [InlineData(ListForm.Range)]
    [InlineData(ListForm.RangeStream)]
    [InlineData(ListForm.Json)]
    [InlineData(ListForm.WebSocket)]
    public async Task A_list_has_the_data_and_the_revision_of_its_start_although_its_keys_are_deleted_and_compacted(ListForm form)
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var url = cluster.Members[0].ClientUrl;
        using var channel = GrpcChannel.ForAddress(url, new() { MaxReceiveMessageSize = null });
        var client = new BulkClient(channel);
        await client.FillAsync("a/", keys: 3_000, valueBytes: 100);
        await client.FillAsync("b/", keys: 2, valueBytes: 1_000_000);
        await client.FillAsync("c/", keys: 2_000, valueBytes: 11_000);
        var all = new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("d") };
        RangeRequest[] requests =
        [
            new(all) { Limit = 3_100, SortTarget = RangeRequest.Types.SortTarget.Mod, SortOrder = RangeRequest.Types.SortOrder.Ascend },
            new(all) { Limit = 3_001, MinModRevision = 3 },
            new(all) { KeysOnly = true, SortOrder = RangeRequest.Types.SortOrder.Descend },
            new(all) { CountOnly = true },
            new() { Key = Bytes("b/00000001") },
            new() { Key = Bytes("x"), RangeEnd = Bytes("y") },
        ];
        foreach (var request in requests)
            Assert.True((await ReadInTransactionAsync(request)).Equals(await ListReader.ReadAsync(url, form, request)), $"{request}");

        var expected = await ReadInTransactionAsync(all);
        Assert.True(expected.Equals(await ListReader.ReadAsync(url, form, all, pause: async () =>
        {
            var revision = (await client.DeleteAsync("c/")).Header.Revision;
            await client.Kv.CompactAsync(new() { Revision = revision, Physical = true }, cancellationToken: stop);
        })));

        async Task<RangeResponse> ReadInTransactionAsync(RangeRequest request)
        {
            var txn = await client.Kv.TxnAsync(new() { Success = { new RequestOp { RequestRange = request } } }, cancellationToken: stop);
            return new(txn.Responses[0].ResponseRange) { Header = txn.Header };
        }
    }
}
