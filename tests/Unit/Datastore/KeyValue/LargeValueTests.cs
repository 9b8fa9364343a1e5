// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.InMemory;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Ports;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Serving;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Verifies format 5, which keeps large values and tombstones apart from the keys, and the conversion to it.</summary>
[Trait("Cases", "scaled")]
public sealed class LargeValueTests
{
    private static readonly string Large = new('v', 100_000);

    [Fact]
    public void Responses_cost_limits_and_hashes_equal_those_of_format_4_at_every_stage_of_the_conversion() =>
        Gen.Select(Gen.Select(RandomRequests.Any, Gen.Int[0, 80]).Array[1, 60], Gen.Int[0, 40]).Seeded().Sample((history, upgradeAt) =>
        {
            var (old, converted) = (new TestStore(version: FormerVersions.Unrecorded), new TestStore(version: FormerVersions.Unrecorded));
            foreach (var (index, (relative, limit)) in history.Index())
            {
                var request = relative.At(old.Revision);
                var command = Command(
                    request is RangeRequest range ? new TxnRequest { Success = { new RequestOp { RequestRange = range } } } : request);

                // Format 5 drops the versions that the compacted revision replaced, which this one check would count. Release 0.1.0
                // cannot be a member by then, and no other release proposes cost limits.
                var needsDropped = index > upgradeAt && old.Store.CompactedRevision == old.Revision - 2;
                command.CostLimit = limit % 2 == 0 && !needsDropped ? new() { Keys = limit, CheckedRevision = old.Revision - 3 } : null;
                Assert.Equal(old.Apply(command), converted.Apply(command));
                converted.Commit(transaction =>
                {
                    transaction.UpgradeFormat(index < upgradeAt ? FormerVersions.Unrecorded : ClusterVersion.Latest);
                    transaction.ConvertStep(keysMax: 1);
                });
                converted.Store.CompactStep(recordsMax: 1);
                Assert.Equal(Describe(old), Describe(converted));
            }

            Assert.Equal(0, Count(old, KeyLayout.Values) + Count(old, KeyLayout.Deleted));
            converted.Commit(transaction => transaction.UpgradeFormat(ClusterVersion.Latest));
            converted.Commit(transaction => transaction.ConvertStep(1_000));
            converted.Compact(converted.Put("last", "").Header.Revision);
            converted.DeleteCompacted();
            var live = converted.Range("\0", "\0").Kvs;
            Assert.Equal(
                (live.Count, live.Count(pair => pair.Value.Length > StoredPair.InlineBytesMax), 0),
                (Count(converted, KeyLayout.Current), Count(converted, KeyLayout.Values), Count(converted, KeyLayout.Deleted)));
        }, iter: RandomCases.Scale(500));

    [Fact]
    public void Counting_comparing_overwriting_deleting_and_revoking_do_not_read_large_values()
    {
        var store = new TestStore();
        store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = 7, TTL = 60 });
        var removal = new OrderedBatch();
        foreach (var key in new[] { "a", "b", "c" })
        {
            store.Do<PutResponse>(new PutRequest { Key = Bytes(key), Value = Bytes(Large), Lease = 7 });
            removal.Delete(KeyLayout.ValueKey(new(store.Revision, 0)));
        }

        store.Disk.Write(removal);

        Assert.Throws<InvalidDataException>(() => store.Get("a"));
        Assert.Equal(3, store.Range(new() { Key = Bytes("a"), RangeEnd = Bytes("z"), CountOnly = true }).Count);
        Assert.Equal(3, store.Range(new() { Key = Bytes("a"), RangeEnd = Bytes("z"), KeysOnly = true }).Kvs.Count);
        Assert.True(store.Txn(new() { Compare = { new Compare { Key = Bytes("a"), RangeEnd = Bytes("z"), Version = 1 } } }).Succeeded);
        store.Put("a", "small");
        Assert.Equal(1, store.Delete("b", "c").Deleted);
        store.Do<LeaseRevokeResponse>(new LeaseRevokeRequest { ID = 7 });
        Assert.Single(store.Range("a", "z").Kvs);
    }

    [Theory]
    [InlineData(FormerVersions.Unrecorded, true)]
    [InlineData(ClusterVersion.Latest, false)]
    public void The_footprint_of_a_delete_includes_large_values_only_in_format_4(uint version, bool includesValues)
    {
        var store = new TestStore(version: version);
        store.Put("a", Large);
        using var view = store.Store.OpenView();

        var delete = new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") };

        Assert.Equal(includesValues, view.CheckFootprint(Command(delete), new(Bytes: 1_000)) is not null);
    }

    [Fact]
    public void Compacting_to_the_revision_of_a_delete_frees_its_values()
    {
        var store = new TestStore();
        store.Put("a", Large);

        store.Compact(store.Delete("a").Header.Revision);
        store.DeleteCompacted();

        Assert.InRange(store.Disk.Content.Sum(entry => entry.Value.Length), 1, 1_000);
    }

    [Fact]
    public void Views_from_before_and_after_a_conversion_step_do_not_share_cached_versions()
    {
        using var store = new ConcurrentStore(new InMemoryOrderedStore());
        var transaction = store.Begin();
        transaction.Apply(Command(new PutRequest { Key = Bytes("a"), Value = Bytes(Large[..1_000]) }));
        transaction.UpgradeFormat(ClusterVersion.Latest);
        store.Commit(transaction);
        using var before = store.OpenView();
        transaction = store.Begin();
        transaction.ConvertStep(keysMax: 1);
        store.Commit(transaction);
        using var after = store.OpenView();

        Assert.All([after, before], view => Assert.Equal(1_000, view.Range(new() { Key = Bytes("a") }).Response!.Kvs[0].Value.Length));
    }

    /// <summary>An error in one kind of commit would accumulate for as long as the member runs.</summary>
    [Fact]
    public void The_size_in_use_that_commits_maintain_equals_that_of_a_new_scan()
    {
        for (var seed = 0; seed < RandomCases.Scale(20); seed++)
        {
            var (random, disk) = (new Random(seed), new InMemoryOrderedStore());
            using var store = new ConcurrentStore(disk);
            for (var step = 0; step < 200; step++)
            {
                var (transaction, key) = (store.Begin(), Bytes($"k{random.Next(5)}"));
                var put = new PutRequest { Key = key, Value = Bytes(Large[..random.Next(1_000)]) };
                var delete = new DeleteRangeRequest { Key = key, RangeEnd = Bytes($"k{random.Next(6)}") };
                transaction.UpgradeFormat(step > 30 ? ClusterVersion.Latest : FormerVersions.Unrecorded);
                transaction.Apply(random.Next(6) switch
                {
                    0 => Command(delete),
                    1 => Command(new CompactionRequest { Revision = transaction.Revision - random.Next(3) }),
                    _ => Command(put),
                });
                while (step > 30 && transaction.ConvertStep(keysMax: 10) is not null)
                {
                }

                store.Commit(transaction);
                store.CompactStep(random.Next(1, 4));
                if (step == 10)
                    store.Live.Scan(static () => { });
            }

            using var reopened = new ConcurrentStore(disk);
            reopened.Live.Scan(static () => { });
            Assert.Equal(reopened.Live.Bytes!.Value, store.Live.Bytes);
        }
    }

    private static int Count(TestStore store, byte keyspace) => store.Disk.Content.Count(entry => entry.Key[0] == keyspace);

    private static string Describe(TestStore store)
    {
        using var view = store.Store.OpenView();
        var versions = view.Versions(1 << 20, () => { }).Select(one => (one.Revision, one.Sub, Crc32C.Compute(one.Pair.Span)));
        var listed = view.Versions(1 << 10, () => { }).Select(one => (one.IsTombstone, one.Pair.Length)).ToList();
        Assert.Equal(
            new(listed.Count(one => !one.IsTombstone), listed.Count(one => one.IsTombstone), listed.Sum(one => one.Length)),
            view.MeasureVersions(() => { }));
        return $"{view.HashState(_ => { })} {string.Join(' ', versions)}";
    }
}
