// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

public sealed class OrderedWriteTests
{
    [Fact]
    public async Task Concurrent_writes_through_all_members_get_consecutive_revisions()
    {
        const int Rounds = 20;
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var clients = OfAll(cluster);

        var revisions = await Task.WhenAll(clients.Select(async (client, number) =>
        {
            var key = $"key{number}";
            List<long> own = [];
            for (var round = 0; round < Rounds; round++)
            {
                own.Add((await client.Kv.PutAsync(Put(key).RequestPut)).Header.Revision);
                own.Add((await client.Kv.DeleteRangeAsync(Delete(key).RequestDeleteRange)).Header.Revision);
                own.Add(await client.WriteAsync(Put(key)));
            }

            return own;
        }));

        Assert.All(revisions, own => Assert.Equal(own.Order(), own));
        Assert.Equal(Enumerable.Sequence(2L, 1 + (3 * Rounds * clients.Count), 1), revisions.SelectMany(own => own).Order());
        foreach (var client in clients)
            Assert.Equal(revisions.Select(own => own[^1]), (await client.ListAllAsync()).Kvs.Select(pair => pair.ModRevision));
    }

    [Fact]
    public async Task Operations_share_a_revision_and_see_earlier_ones_but_nested_comparisons_do_not()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        var before = await client.WriteAsync(Put("old"));
        var isMissing = new Compare { Key = Bytes("a"), Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 };
        var nested = new RequestOp { RequestTxn = new() { Compare = { isMissing } } };

        var response = await client.Kv.TxnAsync(
            new() { Success = { Put("a", "1"), Get("a"), Delete("old"), Get("old"), nested, Put("b") } });

        Assert.Equal("1", Assert.Single(response.Responses[1].ResponseRange.Kvs).Value.ToStringUtf8());
        Assert.Empty(response.Responses[3].ResponseRange.Kvs);
        Assert.True(response.Responses[4].ResponseTxn.Succeeded);
        var changes = (await client.WatchAllAsync(before + 1).FirstAsync()).Events;
        Assert.Equal(
            [("a", before + 1), ("old", before + 1), ("b", before + 1)],
            changes.Select(change => (change.Kv.Key.ToStringUtf8(), change.Kv.ModRevision)));
    }

    [Theory]
    [InlineData(StatusCode.NotFound)]
    [InlineData(StatusCode.InvalidArgument)]
    [InlineData(StatusCode.OutOfRange)]
    public async Task A_transaction_whose_last_operation_is_rejected_changes_nothing(StatusCode code)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        await client.WriteAsync(Put("old"));
        var before = await client.ListAllAsync();
        RequestOp rejected = code switch
        {
            StatusCode.NotFound => new() { RequestPut = new() { Key = Bytes("b"), Lease = 404 } },
            StatusCode.InvalidArgument => new() { RequestPut = new() { Key = Bytes("missing"), IgnoreValue = true } },
            _ => new() { RequestRange = new() { Key = Bytes("a"), Revision = 1_000 } },
        };

        var error = await Assert.ThrowsAsync<RpcException>(() => client.WriteAsync(Put("a"), Delete("old"), rejected));

        Assert.Equal(code, error.StatusCode);
        Assert.Equal(before, await client.ListAllAsync());
    }
}
