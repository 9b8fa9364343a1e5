// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Verifies that long reads report progress, and can thus be canceled, even if their responses are small.</summary>
public sealed class ReadCancellationTests
{
    private const int Keys = 3_000;

    private static readonly TestObserver Cancel = new(onWork: static () => throw new OperationCanceledException());

    [Fact]
    public void A_scan_of_tombstones_can_be_canceled()
    {
        using var view = CreateView(deletesKeys: true);
        var comparison = new TxnRequest { Compare = { new Compare { Key = Bytes("a"), RangeEnd = Bytes("b") } } };

        Assert.Throws<OperationCanceledException>(() => view.Range(new() { Key = Bytes("a"), RangeEnd = Bytes("b") }, read: Cancel));
        Assert.Throws<OperationCanceledException>(() => view.Txn(comparison, read: Cancel));
    }

    [Fact]
    public void A_transaction_with_many_short_scans_can_be_canceled()
    {
        using var view = CreateView(deletesKeys: false);
        var count = new RequestOp { RequestRange = new() { Key = Bytes("a"), RangeEnd = Bytes("a0100"), CountOnly = true } };

        Assert.Throws<OperationCanceledException>(() => view.Txn(new() { Success = { Enumerable.Repeat(count, 100) } }, read: Cancel));
    }

    private static StoreView CreateView(bool deletesKeys)
    {
        var store = new KeyValueStore(new InMemoryOrderedStore());
        var transaction = store.Begin();
        for (var key = 0; key < Keys; key++)
            transaction.Apply(Command(new PutRequest { Key = Bytes($"a{key:0000}") }));
        if (deletesKeys)
            transaction.Apply(Command(new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") }));
        store.Commit(transaction);
        return store.OpenView();
    }
}
