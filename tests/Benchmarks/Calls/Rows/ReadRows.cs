// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Calls.Rows.Fixture;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows that read keys and their history.</summary>
internal static class ReadRows
{
    private const int PageKeys = 500, NewestKeys = 10;
    private const Inputs NotSmall = ~Inputs.Small;

    public static IEnumerable<CallRow> All =>
    [
        new(KV.Descriptor, "Range", "of one key", static (trial, _) => GetAsync(trial, isSerializable: false)) { Inputs = Inputs.Basic },
        new(KV.Descriptor, "Range", "of one key, serializable", static (trial, _) => GetAsync(trial, isSerializable: true)),
        List("of a prefix", static _ => new(), Inputs.Uncached),
        List("of a page", static _ => new() { Limit = PageKeys }),
        List("of only the keys", static _ => new() { KeysOnly = true }),
        List("of a count", static _ => new() { CountOnly = true }),
        List("at an old revision", static fixture => new() { Revision = fixture.OldRevision }, Inputs.Uncached),
        List("of the newest keys", static _ => new()
        {
            Limit = NewestKeys, SortTarget = RangeRequest.Types.SortTarget.Mod, SortOrder = RangeRequest.Types.SortOrder.Descend,
        }),
        new(KV.Descriptor, "RangeStream", StreamAsync) { Inputs = Inputs.Basic, SlowWith = NotSmall },
        new(KV.Descriptor, "Txn", "that compares a prefix", ComparePrefixAsync) { Inputs = Inputs.Basic, SlowWith = NotSmall },
        new(Watch.Descriptor, "Watch", "until it is created", CreateWatchAsync),
        new(Watch.Descriptor, "Watch", "from a put to its event", AwaitEventAsync) { Inputs = Inputs.Basic },
        Replay("of the history", hasPreviousValues: false, Inputs.Uncached),
        Replay("of the history with previous values", hasPreviousValues: true),
    ];

    private static Task GetAsync(CallTrial trial, bool isSerializable) => trial.TimeAsync<RangeResponse>(
        new RangeRequest { Key = SingleKey, Serializable = isSerializable }, 1, static response => response.Kvs.Count);

    private static CallRow List(string use, Func<Fixture, RangeRequest> create, Inputs further = Inputs.None) =>
        new(KV.Descriptor, "Range", use, (trial, fixture) =>
        {
            var request = new RangeRequest(create(fixture)) { Key = Bytes(Listed), RangeEnd = EndOf(Listed) };
            return trial.TimeAsync<RangeResponse>(request, fixture.Input.Keys, static response => response.Count);
        })
        { Inputs = Inputs.Basic | further, SlowWith = NotSmall };

    private static Task StreamAsync(CallTrial trial, Fixture fixture) => trial.TimeAsync<RangeStreamResponse>(
        new RangeRequest { Key = Bytes(Listed), RangeEnd = EndOf(Listed) },
        fixture.Input.Keys,
        static part => part.RangeResponse.Kvs.Count);

    private static Task ComparePrefixAsync(CallTrial trial, Fixture fixture)
    {
        var allHaveChanged = new Compare
        {
            Key = Bytes(Listed),
            RangeEnd = EndOf(Listed),
            Target = Compare.Types.CompareTarget.Mod,
            Result = Compare.Types.CompareResult.Greater,
            ModRevision = fixture.OldRevision,
        };
        var request = new TxnRequest { Compare = { allHaveChanged } };
        return trial.TimeAsync<TxnResponse>(request, 1, static response => response.Succeeded ? 1 : 0);
    }

    public static WatchRequest WatchOf(string prefix) => new() { CreateRequest = new() { Key = Bytes(prefix), RangeEnd = EndOf(prefix) } };

    private static Task CreateWatchAsync(CallTrial trial, Fixture fixture) => trial.TimeAsync(WatchOf(Listed), CallTrial.FirstResponse);

    private static Task AwaitEventAsync(CallTrial trial, Fixture fixture)
    {
        var prefix = fixture.NewPrefix();
        var put = new PutRequest { Key = Bytes($"{prefix}watched"), Value = fixture.NewSingleValue() };
        return trial.TimeAsync(WatchOf(prefix), until: put.Key, cause: () => fixture.Kv.PutAsync(put).ResponseAsync);
    }

    private static CallRow Replay(string use, bool hasPreviousValues, Inputs further = Inputs.None) =>
        new(Watch.Descriptor, "Watch", use, (trial, fixture) =>
        {
            var request = WatchOf(Listed);
            request.CreateRequest.StartRevision = 1;
            request.CreateRequest.PrevKv = hasPreviousValues;
            return trial.TimeAsync<WatchResponse>(request, 2 * fixture.Input.Keys, static response => response.Events.Count, LastValue);
        })
        { Inputs = Inputs.Basic | further, SlowWith = Inputs.Basic | further, EtcdWaitsWith = Inputs.Small };
}
