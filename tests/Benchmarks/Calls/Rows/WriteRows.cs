// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows that change keys.</summary>
internal static class WriteRows
{
    private const Inputs NotSmall = Inputs.Many | Inputs.Large;

    public static IEnumerable<CallRow> All =>
    [
        new(KV.Descriptor, "Put", static (trial, fixture) => trial.TimeAsync(Overwrite(fixture))) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "Put", "with the previous value", SwapAsync) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "Txn", "that compares and puts", CompareAndPutAsync) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "Txn", "of puts", PutManyAsync) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "Txn", "of prefix deletes", DeletePrefixesAsync) { SlowWith = NotSmall },
        new(KV.Descriptor, "DeleteRange", "of one key", DeleteKeyAsync) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "DeleteRange", "of a prefix", DeletePrefixAsync) { Inputs = Inputs.Basic, SlowWith = NotSmall },
    ];

    private static PutRequest Overwrite(Fixture fixture) => new() { Key = SingleKey, Value = fixture.NewSingleValue() };

    private static Task SwapAsync(CallTrial trial, Fixture fixture) => trial.TimeAsync<PutResponse>(
        new PutRequest(Overwrite(fixture)) { PrevKv = true }, fixture.Input.SingleBytes, static response => response.PrevKv.Value.Length);

    private static Task CompareAndPutAsync(CallTrial trial, Fixture fixture)
    {
        var exists = new Compare { Key = SingleKey, Result = Compare.Types.CompareResult.Greater, Version = 0 };
        var request = new TxnRequest { Compare = { exists }, Success = { new RequestOp { RequestPut = Overwrite(fixture) } } };
        return trial.TimeAsync<TxnResponse>(request, 1, static response => response.Responses.Count);
    }

    private static Task PutManyAsync(CallTrial trial, Fixture fixture)
    {
        var count = Math.Min(fixture.Input.Batch, KeysPerTransaction);
        var puts = Enumerable.Range(0, count).Select(_ => new RequestOp { RequestPut = fixture.NewPut($"/put/{fixture.NewName()}") });
        return trial.TimeAsync<TxnResponse>(new TxnRequest { Success = { puts } }, count, static response => response.Responses.Count);
    }

    private static async Task DeletePrefixesAsync(CallTrial trial, Fixture fixture)
    {
        var keys = await fixture.CreateKeysAsync(fixture.NewPrefix(), fixture.Input.Batch);
        var deletes = keys.Select(static key => new RequestOp { RequestDeleteRange = DeleteOf(key[..(key.LastIndexOf('/') + 1)]) });
        await trial.TimeAsync<TxnResponse>(
            new TxnRequest { Success = { deletes } },
            keys.Count,
            static response => response.Responses.Sum(static one => one.ResponseDeleteRange.Deleted));
    }

    private static async Task DeleteKeyAsync(CallTrial trial, Fixture fixture)
    {
        var key = Bytes(fixture.NewPrefix());
        await fixture.Kv.PutAsync(new() { Key = key, Value = fixture.NewSingleValue() });
        await trial.TimeAsync<DeleteRangeResponse>(new DeleteRangeRequest { Key = key }, 1, static response => response.Deleted);
    }

    private static async Task DeletePrefixAsync(CallTrial trial, Fixture fixture)
    {
        var prefix = fixture.NewPrefix();
        var keys = await fixture.CreateKeysAsync(prefix, fixture.Input.Batch);
        await trial.TimeAsync<DeleteRangeResponse>(DeleteOf(prefix), keys.Count, static response => response.Deleted);
    }

    private static DeleteRangeRequest DeleteOf(string prefix) => new() { Key = Bytes(prefix), RangeEnd = EndOf(prefix) };
}
