// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.KeyValue.Tests;

/// <summary>The store has 20 large values under "a", and 20 deleted ones under "d". The limit suffices for about ten of them.</summary>
public sealed class WriteFootprintTests
{
    private const int ValueBytes = 100_000;
    private const long BeforeDeletion = 41;

    private static readonly WriteLimits Limits = new(Bytes: 32 * ValueBytes);

    private static readonly Dictionary<string, (bool Fits, RequestOp[] Operations)> Branches = new()
    {
        ["delete eleven values"] = (true, [Delete("a", "a11")]),
        ["delete and return ten values"] = (true, [Delete("a", "a10", prevKv: true)]),
        ["delete and return eleven values"] = (false, [Delete("a", "a11", prevKv: true)]),
        ["delete deleted keys"] = (true, [Delete("d", "e")]),
        ["delete single keys"] = (true, Times(20, static i => Delete($"a{i:d2}", ""))),
        ["replace values"] = (true, Times(20, static i => new() { RequestPut = new() { Key = Bytes($"a{i:d2}") } })),
        ["keep values"] = (false, Times(11, static i => new() { RequestPut = new() { Key = Bytes($"a{i:d2}"), IgnoreValue = true } })),
        ["read all values"] = (false, [Range(new())]),
        ["read one value repeatedly"] = (false, Times(20, static _ => Range(new(), "a00", ""))),
        ["count"] = (true, [Range(new() { CountOnly = true })]),
        ["read keys"] = (true, [Range(new() { KeysOnly = true })]),
        ["read a page"] = (true, [Range(new() { Limit = 5 })]),
        ["read filtered values"] = (true, [Range(new() { MaxModRevision = 5 })]),
        ["read the holder of a lock"] = (true, [Range(new() { Limit = 1, SortTarget = SortTarget.Create, SortOrder = SortOrder.Ascend })]),
        ["sort by value"] = (false, [Range(new() { Limit = 1, KeysOnly = true, SortTarget = SortTarget.Value, SortOrder = SortOrder.Ascend })]),
        ["read values that were deleted since"] = (false, [Range(new() { Revision = BeforeDeletion }, "d", "e")]),
        ["read a future revision"] = (false, [Range(new() { Revision = 1_000 })]),
        ["read its own put repeatedly"] = (false, [LargePut(), .. Times(20, static _ => Range(new(), "new", ""))]),
        ["read other keys after its own put"] = (true, [LargePut(), .. Times(20, static i => Range(new(), $"other{i}", ""))]),
    };

    private readonly TestStore _store = new();

    public WriteFootprintTests()
    {
        for (var i = 0; i < 40; i++)
            _store.Put($"{(i < 20 ? 'a' : 'd')}{i % 20:d2}", new string('v', ValueBytes));
        _store.Delete("d", "e");
    }

    public static TheoryData<string> BranchNames => [.. Branches.Keys];

    [Theory]
    [MemberData(nameof(BranchNames))]
    public void Counts_the_live_data_that_the_larger_branch_holds(string name)
    {
        var (fits, operations) = Branches[name];
        TxnRequest[] requests =
        [
            new() { Success = { operations } },
            new() { Success = { operations }, Failure = { operations } },
            new() { Failure = { new RequestOp { RequestTxn = new() { Failure = { operations } } } } },
        ];

        Assert.All(requests, request =>
        {
            Assert.Equal(fits ? null : StoreError.WriteTooLarge(Limits.Bytes), Check(request, Limits));
            Assert.True(fits || !WriteFootprint.AlwaysFits(Command(request), Limits, ValueBytes));
        });
    }

    [Fact]
    public void The_key_limit_counts_live_keys_regardless_of_their_size()
    {
        var request = new TxnRequest { Success = { Delete("a", "z") } };

        Assert.Null(Check(request, new(long.MaxValue, Keys: 20)));
        Assert.Equal(StoreError.TooManyKeys(19), Check(request, new(long.MaxValue, Keys: 19)));
    }

    [Fact]
    public void Does_not_read_compacted_revisions()
    {
        _store.Put("a00", "");
        _store.Compact(_store.Put("a00", "").Header.Revision);
        _store.DeleteCompacted();

        Assert.Null(Check(new() { Success = { Range(new() { Revision = BeforeDeletion }) } }, Limits));
    }

    [Fact]
    public void Limits_only_ranges_that_overlap_within_one_branch()
    {
        var same = Times(128, static _ => Range(new()));
        var compare = new Compare { Key = Bytes("a5"), RangeEnd = Bytes("\0") };
        var nested = new RequestOp { RequestTxn = new() { Failure = { Delete("a1", "a2") } } };

        Assert.Null(Validate(new() { Success = { same }, Failure = { same } }));
        Assert.Null(Validate(new() { Success = { same, Times(128, static _ => Delete("b", "c")) } }));
        Assert.Null(Validate(new() { Success = { Times(500, static _ => Range(new(), "a", "")) } }));
        Assert.Null(Validate(new() { Success = { same, same } }, maxOperations: 256));
        Assert.Equal(StoreError.TooManyScans, Validate(new() { Compare = { compare }, Failure = { same } }));
        Assert.Equal(StoreError.TooManyScans, Validate(new() { Success = { same, nested } }));

        static StoreError? Validate(TxnRequest request, int maxOperations = 128) =>
            RequestValidator.ValidateScans(request, maxOperations, out _);
    }

    private StoreError? Check(TxnRequest request, WriteLimits limits)
    {
        using var view = _store.Store.OpenView();
        return view.CheckFootprint(Command(request), limits);
    }

    private static RequestOp[] Times(int count, Func<int, RequestOp> create) => [.. Enumerable.Range(0, count).Select(create)];

    private static RequestOp LargePut() => new() { RequestPut = new() { Key = Bytes("new"), Value = Bytes(new string('v', ValueBytes)) } };

    private static RequestOp Delete(string key, string end, bool prevKv = false) =>
        new() { RequestDeleteRange = new() { Key = Bytes(key), RangeEnd = Bytes(end), PrevKv = prevKv } };

    private static RequestOp Range(RangeRequest options, string key = "a", string end = "b") =>
        new() { RequestRange = new(options) { Key = Bytes(key), RangeEnd = Bytes(end) } };
}
