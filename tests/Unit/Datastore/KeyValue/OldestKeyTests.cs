// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.KeyValue.Tests;

/// <summary>Verifies the ranges with which locks and elections find the oldest or the newest key.</summary>
public sealed class OldestKeyTests
{
    private readonly TestStore _store = new();

    public OldestKeyTests()
    {
        foreach (var keys in new[] { "bc", "a", "de" })
            _store.Txn(new() { Success = { keys.Select(static key => new RequestOp { RequestPut = new() { Key = Bytes($"{key}") } }) } });
    }

    [Theory]
    [InlineData(SortOrder.Ascend, 0, "b", true)]
    [InlineData(SortOrder.Descend, 0, "d", true)]
    [InlineData(SortOrder.Descend, 3, "a", false)]
    public void Breaks_create_revision_ties_by_key_order(SortOrder order, long onlyRevision, string key, bool hasMore)
    {
        var request = CreateRequest(order);
        request.MinCreateRevision = request.MaxCreateRevision = onlyRevision;

        var response = _store.Range(request);

        Assert.Equal((key, hasMore, 5), (Assert.Single(response.Kvs).Key.ToStringUtf8(), response.More, response.Count));
    }

    private static RangeRequest CreateRequest(SortOrder order) =>
        new() { Key = Bytes("a"), RangeEnd = Bytes("z"), Limit = 1, SortTarget = SortTarget.Create, SortOrder = order };
}
