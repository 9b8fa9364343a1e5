// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

[Trait("Cases", "scaled")]
public sealed class KeySummariesTests : IDisposable
{
    private readonly InMemoryOrderedStore _disk = new();

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void Follows_puts_deletes_and_revocations_without_a_scan()
    {
        using var store = new ConcurrentStore(_disk);
        Commit(store, Put("a"), Put("a"), Put("b"), new LeaseGrantRequest { ID = 7, TTL = 60 }, Put("c", lease: 7));
        Assert.Equal(3, store.Summaries.Total?.Keys);

        Commit(store, Delete("a"), Delete("missing"), new LeaseRevokeRequest { ID = 7 });
        Assert.Equal(1, store.Summaries.Total?.Keys);

        Commit(store, Put("a"));
        Assert.Equal(2, store.Summaries.Total?.Keys);
    }

    [Fact]
    public void Includes_the_commits_before_and_during_the_scan()
    {
        using (var earlier = new ConcurrentStore(_disk))
            Commit(earlier, [.. Enumerable.Range(0, 10_000).Select(i => Put($"k{i}")), Delete("k0")]);
        using var store = new ConcurrentStore(_disk);
        Commit(store, Put("\0"));
        Assert.Null(store.Summaries.Total?.Keys);

        var added = 0;
        store.Summaries.Refine(() => Commit(store, Put($"a{added++}"), Put($"z{added++}")));

        Assert.NotEqual(0, added);
        Assert.Equal(10_000 + added, store.Summaries.Total?.Keys);
    }

    [Fact]
    public void Counts_again_after_a_snapshot_has_replaced_the_data()
    {
        using var store = new ConcurrentStore(_disk);
        using (var leader = new ConcurrentStore(_disk))
            Commit(leader, Put("a"), Put("b"));

        store.Reload();
        Assert.Null(store.Summaries.Total?.Keys);
        store.Summaries.Refine(static () => { });
        Assert.Equal(2, store.Summaries.Total?.Keys);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Totals_and_counts_equal_a_scan_through_restarts_compactions_and_conversions(int seed)
    {
        const int Keys = 6_000;
        var random = new Random(seed);
        var store = new ConcurrentStore(_disk);
        var earlier = store.OpenView();
        var upgradeStep = random.Next(60);
        for (var step = 0; step < 80; step++)
        {
            switch (random.Next(12))
            {
                case 0:
                    store.Dispose();
                    store = new ConcurrentStore(_disk);
                    break;
                case 1:
                    // A snapshot, or a release without summaries, changes the data.
                    using (var other = new ConcurrentStore(_disk))
                        Write(other);
                    store.Reload();
                    break;
                case 2:
                    earlier.Dispose();
                    earlier = store.OpenView();
                    break;
                case < 8:
                    store.Summaries.Refine(() => Write(store));
                    break;
            }

            Write(store);
            using var view = store.OpenView();
            Compare(view);
            Compare(earlier);

            void Write(ConcurrentStore target)
            {
                var (transaction, first) = (target.Begin(), random.Next(Keys));
                IEnumerable<IMessage> requests = random.Next(8) switch
                {
                    0 => [new DeleteRangeRequest { Key = Key(first), RangeEnd = Key(first + random.Next(1_500)) }],
                    1 => [new CompactionRequest { Revision = target.Revision - random.Next(2_000) }],
                    2 => [new TxnRequest
                    {
                        Success =
                        {
                            new RequestOp { RequestPut = Sized(first) },
                            new RequestOp { RequestDeleteRange = new() { Key = Key(first), RangeEnd = Bytes("\0") } },
                        },
                    }],
                    3 or 4 => Enumerable.Range(first, random.Next(1_200)).Select(Sized),
                    _ => Enumerable.Range(0, random.Next(300)).Select(_ => Sized(random.Next(Keys))),
                };
                foreach (var request in requests)
                    transaction.Apply(Command(request));
                transaction.UpgradeFormat(step >= upgradeStep ? Protocol.ClusterVersion.Latest : FormerVersions.Unrecorded);
                transaction.ConvertStep(400);
                target.Commit(transaction);
                target.CompactStep(500);
            }
        }

        earlier.Dispose();
        store.Dispose();

        static ByteString Key(int number) => Bytes($"k{number:00000}{new string('x', number % 3)}");

        PutRequest Sized(int key) => new() { Key = Key(key), Value = ByteString.CopyFrom(new byte[random.Next(4) * 256]) };

        void Compare(StoreView view)
        {
            var (first, end) = (Key(random.Next(Keys / 2)), random.Next(4) == 0 ? Bytes("\0") : Key(random.Next(Keys)));
            var pairs = view.Range(new() { Key = first, RangeEnd = end }).Response!.Kvs;
            var sizes = pairs.Select(pair => (long)pair.Value.Length).ToList();
            var expected = new RangeTotals(pairs.Count, pairs.Sum(pair => pair.Key.Length), sizes.Sum(), sizes.Where(n => n <= 512).Sum());
            Assert.Equal(expected, view.Summary!.Measure(view.Reader, first, end));

            var revision = Math.Max(Math.Max(1, view.CompactedRevision), view.Revision - (random.Next(3) * random.Next(400)));
            var all = view.Range(new() { Key = first, RangeEnd = end, Revision = revision, KeysOnly = true }).Response!.Kvs;
            var limited = new RangeRequest { Key = first, RangeEnd = end, Revision = revision, Limit = 1 };
            Assert.Equal(all.Count, view.Txn(new() { Success = { new RequestOp { RequestRange = limited } } }).Response!
                .Responses[0].ResponseRange.Count);
        }
    }

    [Theory]
    [InlineData(FormerVersions.Unrecorded, false)]
    [InlineData(FormerVersions.Unrecorded, true)]
    [InlineData(Protocol.ClusterVersion.Latest, false)]
    [InlineData(Protocol.ClusterVersion.Latest, true)]
    public void A_delete_is_admitted_exactly_as_by_a_scan(uint version, bool isRevocation)
    {
        using var store = new ConcurrentStore(_disk);
        var upgrade = store.Begin();
        upgrade.UpgradeFormat(version);
        store.Commit(upgrade);
        var puts = Enumerable.Range(0, 2_000)
            .Select(i => new PutRequest { Key = Bytes($"k{i}"), Value = Bytes(new string('v', i % 900)), Lease = 7 });
        Commit(store, [new LeaseGrantRequest { ID = 7, TTL = 60 }, .. puts]);
        store.Summaries.Refine(static () => { });
        using var summarized = store.OpenView();
        using var scanned = new KeyValueStore(_disk).OpenView();
        var delete = Command(isRevocation
            ? new LeaseRevokeRequest { ID = 7 }
            : new DeleteRangeRequest { Key = Bytes("k1"), RangeEnd = Bytes("k8"), PrevKv = true });

        var limits = Enumerable.Range(1, 100)
            .SelectMany(n => new WriteLimits[] { new(n * 100_000L), new(long.MaxValue, DiskBytes: n * 10_000L) });
        var errors = limits.Select(limit => (scanned.CheckFootprint(delete, limit), summarized.CheckFootprint(delete, limit))).ToList();

        Assert.All(errors, pair => Assert.Equal(pair.Item1?.Message, pair.Item2?.Message));
        Assert.InRange(errors.Count(pair => pair.Item1 is null), 2, errors.Count - 2);
    }

    [Fact]
    public void Commands_in_the_same_batch_see_a_large_delete()
    {
        using var store = new ConcurrentStore(_disk);
        Commit(store, [.. Enumerable.Range(0, 2_000).Select(i => Put($"k{i}"))]);

        Commit(store, new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") }, Put("k7"), Delete("k8"));

        using var view = store.OpenView();
        var pair = Assert.Single(view.Range(new() { Key = Bytes("k"), RangeEnd = Bytes("l") }).Response!.Kvs);
        Assert.Equal((2_003, 1), (view.Revision, pair.Version));
    }

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, Raft.Tests.RandomCases.Scale(6))];

    private static PutRequest Put(string key, long lease = 0) => new() { Key = Bytes(key), Lease = lease };

    private static DeleteRangeRequest Delete(string key) => new() { Key = Bytes(key) };

    private static void Commit(ConcurrentStore store, params IMessage[] requests)
    {
        var transaction = store.Begin();
        foreach (var request in requests)
            Assert.Null(transaction.Apply(Command(request)).Error);
        store.Commit(transaction);
    }
}
