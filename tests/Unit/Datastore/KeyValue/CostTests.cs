// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Tests.Auth;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.Compare.Types;
using Kind = Raft.Protocol.Etcd.Permission.Types.Type;

namespace Raft.KeyValue.Tests;

/// <summary>
/// Verifies that the cost of a request is at most log-linear in its size. This matters because clients control the request, and all other
/// writes wait while it is applied. The tests count steps instead of measuring time.
/// </summary>
public sealed class CostTests
{
    private const int Size = 4_000;

    /// <summary>
    /// The maximum factor by which the cost may grow when the size doubles. Log-linear growth gives just over 2; quadratic growth gives 4.
    /// </summary>
    private const double FactorMax = 2.6;

    private static readonly Dictionary<string, Func<int, TxnRequest>> Shapes = new()
    {
        ["alternating puts and range deletes"] =
            size => Siblings(size, i => i % 2 == 0 ? Put($"a{i:d6}") : Delete($"b{i:d6}", $"b{i:d6}z")),
        ["alternating puts and ranges"] = size => Siblings(size, i => i % 2 == 0 ? Put($"a{i:d6}") : Range($"b{i:d6}", $"b{i:d6}z")),
        ["puts in descending order between range deletes"] =
            size => Siblings(size, i => i % 2 == 0 ? Put($"a{size - i:d6}") : Delete($"b{size - i:d6}", $"b{size - i:d6}z")),
        ["deletes of keys that the same transaction has put"] =
            size => Siblings(size, i => i < size / 2 ? Put($"a{i:d6}") : Delete($"a{i - (size / 2):d6}")),
        ["one delete of keys that the same transaction has put"] =
            size => Siblings(size, i => i < size - 1 ? Put($"a{i:d6}") : Delete("a", "b")),
        ["alternating overlapping deletes and puts"] = size => Siblings(size, i => i % 2 == 0 ? Put($"c{i:d6}") : Delete("b", $"b{i:d6}")),
        ["range deletes in descending order"] =
            size => Siblings(size, i => i < size / 2 ? Put($"a{i:d6}") : Delete($"a{size - 1 - i:d6}", $"a{size - 1 - i:d6}z")),
        ["ranges after a delete of later keys"] =
            size => Siblings(size, i => i < size / 2 ? Put($"b{i:d6}") : i == size / 2 ? Delete("b", "c") : Range("a", "aa")),
        ["comparisons"] = size =>
            new TxnRequest { Compare = { Enumerable.Range(0, size).Select(static i => Version($"a{i:d6}")) }, Success = { Put("a") } },
        ["operations at the greatest depth"] = size => Deep(30, size / 30, 0),
    };

    public static TheoryData<string> ShapeNames => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(ShapeNames))]
    public void The_cost_of_a_transaction_is_at_most_log_linear(string shape)
    {
        Assert.InRange(StepsToApply(Shapes[shape](2 * Size)) / (double)StepsToApply(Shapes[shape](Size)), 1, FactorMax);
        Assert.InRange((1d + StepsToValidate(Shapes[shape](2 * Size))) / (1 + StepsToValidate(Shapes[shape](Size))), 1, FactorMax);
    }

    [Fact]
    public void The_expiry_of_sessions_does_not_visit_the_keys_that_earlier_commands_have_deleted()
    {
        const long NowMs = 1_700_000_000_000;
        var store = new TestStore();
        store.Txn(Siblings(Size, static i => Put($"a{i:d6}")));
        Assert.Null(store.Apply(new() { OpenSession = new() { TtlMs = 60_000 }, TimeUnixMs = NowMs }).Error);
        var transaction = store.Store.Begin();
        transaction.Apply(Command(new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") }));
        transaction.Apply(Command(new TxnRequest { Success = { Range("x", "y") } })); // sorts the writes
        var before = transaction.Steps;

        transaction.Apply(new() { Put = new() { Key = Bytes("x") }, TimeUnixMs = NowMs + 120_000 });

        Assert.InRange(transaction.Steps - before, 1, Size / 10);
    }

    [Fact]
    public void The_cost_of_a_put_does_not_depend_on_the_number_of_keys_attached_to_its_lease()
    {
        var fixture = AuthFixture.Enabled();
        fixture.AddUserWith("alice", (Kind.Readwrite, "a", "b"), (Kind.Readwrite, "c", "d"));
        fixture.Do(new LeaseGrantRequest { ID = 7, TTL = 60 });
        var put = new PutRequest { Key = Bytes("a"), Lease = 7 };
        Assert.Null(fixture.GetError("alice", put));
        var few = Steps();
        for (var i = 0; i < 1000; i++)
            fixture.Do(new PutRequest { Key = Bytes($"{(i % 2 == 0 ? 'a' : 'c')}{i}"), Lease = 7 });
        Assert.InRange(Steps(), few, few + 10);

        fixture.Do(new PutRequest { Key = Bytes("b"), Lease = 7 });
        Assert.NotNull(fixture.GetError("alice", put));

        long Steps()
        {
            var transaction = fixture.Store.Store.Begin();
            var before = transaction.Steps;
            Assert.Null(transaction.Apply(new() { Put = put, Identity = fixture.As("alice"), TimeUnixMs = fixture.NowUnixMs }).Error);
            return transaction.Steps - before;
        }
    }

    [Fact]
    public void Checks_the_permissions_for_a_lease_once_per_transaction()
    {
        const int Ranges = 200;
        var fixture = CreateUserWithLeasedRanges(Ranges, leases: 1);
        var transaction = fixture.Store.Store.Begin();
        var before = transaction.Steps;
        var request = Siblings(Ranges, static i => new() { RequestPut = new() { Key = Bytes($"{i:d3}/new"), Lease = 1 } });

        Assert.Null(transaction.Apply(new() { Txn = request, Identity = fixture.As("alice"), TimeUnixMs = fixture.NowUnixMs }).Error);

        Assert.InRange(transaction.Steps - before, 1, 50 * Ranges);
    }

    [Fact]
    public void Limits_the_keys_that_the_lease_permission_checks_of_a_transaction_read()
    {
        const int Ranges = 200, LeasesMax = LeaseAccess.KeysMax / Ranges;
        var fixture = CreateUserWithLeasedRanges(Ranges, LeasesMax + 1);

        Assert.Null(fixture.GetError("alice", Attach(LeasesMax)));
        Assert.Equal(AuthError.LeaseCheckTooExpensive, fixture.GetError("alice", Attach(LeasesMax + 1)));

        static TxnRequest Attach(int leases) =>
            Siblings(leases, static i => new() { RequestPut = new() { Key = Bytes($"000/new{i}"), Lease = i + 1 } });
    }

    [Theory]
    [InlineData(long.MinValue)]
    [InlineData(-1)]
    [InlineData(2)]
    [InlineData(long.MaxValue)]
    public void Rejects_a_transaction_if_any_of_its_leases_has_a_forbidden_key(long forbidden)
    {
        long[] leases = [-1, long.MaxValue, 1, long.MinValue, 3, 2];
        var fixture = AuthFixture.Enabled();
        fixture.AddUserWith("alice", (Kind.Readwrite, "a", "b"), (Kind.Readwrite, "x", "\0"));
        foreach (var lease in leases)
        {
            fixture.Do(new LeaseGrantRequest { ID = lease, TTL = 60 });
            fixture.Do(new PutRequest { Key = Bytes($"a{lease}"), Lease = lease });
            fixture.Do(new PutRequest { Key = Bytes($"x{lease}"), Lease = lease });
        }

        var request = Siblings(leases.Length, i => new() { RequestPut = new() { Key = Bytes($"y{i}"), Lease = leases[i] } });
        Assert.Null(fixture.GetError("alice", request));

        fixture.Do(new PutRequest { Key = Bytes("m"), Lease = forbidden });
        Assert.Equal(AuthError.PermissionDenied, fixture.GetError("alice", request));
    }

    [Fact]
    public void Limits_the_total_number_of_operations_in_nested_transactions()
    {
        const int Max = 10;
        Assert.Null(RequestValidator.ValidateOperations(
            new TxnRequest { Compare = { Many(Max, Version("a")) }, Success = { Many(Max, Range("a")) }, Failure = { Many(Max, Range("a")) } }, Max));
        var nested = new RequestOp
        {
            RequestTxn = new TxnRequest { Success = { Many(Max / 2, Range("a")) }, Failure = { Many(Max / 2, Range("a")) } },
        };
        Assert.Null(RequestValidator.ValidateOperations(new TxnRequest { Success = { Many(Max / 2, nested) } }, Max));
        Assert.Equal(
            StoreError.TooManyOperations,
            RequestValidator.ValidateOperations(
                new TxnRequest { Success = { Many(Max / 2, nested) }, Failure = { Many(Max / 2, nested) } }, Max));
    }

    /// <summary>
    /// The limits are per-member settings and are checked when a request is accepted. Enforcing them in the state machine could make
    /// members apply the same entry differently.
    /// </summary>
    [Fact]
    public void The_state_machine_does_not_limit_the_number_of_operations()
    {
        var store = new TestStore();
        store.Txn(
            new TxnRequest
            {
                Success = { Enumerable.Range(0, 10 * RequestValidator.DefaultMaxOperations).Select(static i => Put($"{i}")) },
            });
        Assert.Equal(10 * RequestValidator.DefaultMaxOperations, store.Range("0", "\0").Count);
    }

    /// <summary>
    /// Even an empty range can be expensive to read, because the store must skip the entries that compaction has deleted.
    /// </summary>
    [Fact]
    public void Entries_that_a_scan_must_skip_make_a_write_expensive_but_not_too_large()
    {
        using var view = new KeyValueStore(new StoreWithDeletedEntries(1_000_000)).OpenView();
        var command = Command(new TxnRequest { Success = { Put("x"), Delete("a", "b") } });

        Assert.True(view.IsExpensive(command));
        Assert.Null(view.CheckFootprint(command, new(Bytes: 0, Keys: 0)));
    }

    [Fact]
    public void The_measurement_and_the_puts_of_a_transaction_read_each_new_key_only_once()
    {
        const int Keys = 50;
        var disk = new StoreWithDeletedEntries(0);
        var transaction = new KeyValueStore(disk).Begin();
        var command = Command(Siblings(Keys, static i => new() { RequestPut = new() { Key = Bytes($"{i}") } }));
        var readsBefore = disk.Lookups;

        Assert.False(transaction.IsExpensive(command, 100));
        Assert.Null(transaction.Apply(command).Error);

        Assert.Equal(2 * Keys, disk.Lookups - readsBefore); // among the live and the deleted keys
    }

    [Fact]
    public void Compacts_the_large_changes_of_format_4_in_several_steps()
    {
        var store = new TestStore(version: FormerVersions.Unrecorded);
        var large = new string('v', 1 << 20);
        for (var i = 0; i < 20; i++)
            store.Put("large", large);
        store.Compact(store.Revision);

        var steps = 0;
        for (; store.Store.HasCompactionWork; steps++)
            store.Store.CompactStep(1000);

        Assert.Equal(5, steps);
    }

    /// <summary>Creates the user alice with many permitted ranges. Each lease has one key in each range.</summary>
    private static AuthFixture CreateUserWithLeasedRanges(int ranges, int leases)
    {
        var fixture = AuthFixture.Enabled();
        fixture.AddUserWith("alice", [.. Enumerable.Range(0, ranges).Select(static i => (Kind.Readwrite, $"{i:d3}/", $"{i:d3}0"))]);
        foreach (var lease in Enumerable.Range(1, leases))
        {
            fixture.Do(new LeaseGrantRequest { ID = lease, TTL = 60 });
            fixture.Do(Siblings(ranges, i => new() { RequestPut = new() { Key = Bytes($"{i:d3}/{lease}"), Lease = lease } }));
        }

        return fixture;
    }

    private static long StepsToApply(TxnRequest request)
    {
        var transaction = new TestStore().Store.Begin();
        Assert.Null(transaction.Apply(Command(request)).Error);
        return transaction.Steps;
    }

    private static long StepsToValidate(TxnRequest request)
    {
        var comparisons = 0L;
        Assert.Null(WriteOverlap.Check(request, Comparer<ByteString>.Create((left, right) =>
        {
            comparisons++;
            return left.Span.SequenceCompareTo(right.Span);
        })));
        return comparisons;
    }

    private static TxnRequest Siblings(int size, Func<int, RequestOp> operation) =>
        new() { Success = { Enumerable.Range(0, size).Select(i => new RequestOp { RequestTxn = new() { Success = { operation(i) } } }) } };

    private static TxnRequest Deep(int depth, int width, int level)
    {
        var request = new TxnRequest
        {
            Success =
            {
                Enumerable.Range(0, width).Select(
                    i => i % 2 == 0 ? Put($"a{level:d2}-{i:d6}") : Delete($"b{level:d2}-{i:d6}", $"b{level:d2}-{i:d6}z")),
            },
        };
        if (level < depth)
            request.Success.Add(new RequestOp { RequestTxn = Deep(depth, width, level + 1) });
        return request;
    }

    private static IEnumerable<T> Many<T>(int count, T item) => Enumerable.Repeat(item, count);

    private static Compare Version(string key) => new() { Key = Bytes(key), Target = CompareTarget.Version, Version = 0 };

    private static RequestOp Put(string key) => new() { RequestPut = new() { Key = Bytes(key) } };

    private static RequestOp Range(string key, string end = "", long revision = 0) =>
        new() { RequestRange = new() { Key = Bytes(key), RangeEnd = Bytes(end), Revision = revision } };

    private static RequestOp Delete(string key, string end = "") =>
        new() { RequestDeleteRange = new() { Key = Bytes(key), RangeEnd = Bytes(end) } };

    /// <summary>A store in which each scan skips a number of deleted entries.</summary>
    private sealed class StoreWithDeletedEntries(long count) : IOrderedStore
    {
        private readonly InMemoryOrderedStore _store = new();

        public long Lookups { get; private set; }

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            Lookups++;
            return _store.Get(key);
        }

        public IOrderedCursor OpenCursor() => new Cursor(_store.OpenCursor(), count);

        public IOrderedReader OpenView() => this;

        public void Write(OrderedBatch batch) => _store.Write(batch);

        public void Dispose()
        {
        }

        private sealed class Cursor(IOrderedCursor cursor, long count) : IOrderedCursor
        {
            public long SkippedEntries { get; private set; }

            public ReadOnlySpan<byte> Key => cursor.Key;

            public ReadOnlySpan<byte> Value => cursor.Value;

            public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
            {
                SkippedEntries += count;
                return cursor.SeekAtOrAfter(key);
            }

            public bool MoveNext() => cursor.MoveNext();

            public void Dispose() => cursor.Dispose();
        }
    }
}
