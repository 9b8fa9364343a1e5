// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Backup.Bolt;
using Raft.InMemory;
using Raft.KeyValue.Tenants;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

[Trait("Cases", "scaled")]
public sealed class QuotaTests : IDisposable
{
    private readonly InMemoryOrderedStore _disk = new();
    private KeyValueStore _store;

    public QuotaTests() => _store = new(_disk);

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, Raft.Tests.RandomCases.Scale(10))];

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void Rejects_a_new_key_beyond_the_quota_without_an_alarm_or_an_effect_on_other_prefixes()
    {
        Apply(Put("a/1", 97));
        Set(new() { Prefix = Bytes("a/"), Bytes = 200 });

        Assert.Null(Apply(Put("a/2", 97)));
        Assert.Equal(StoreError.NoSpace, Apply(Put("a/3", 0)));
        Assert.Equal(StoreError.NoSpace, Apply(Txn(Put("b/1", 0), Put("a/3", 0))));
        Assert.Null(Apply(Put("b/2", 1_000)));

        using var view = _store.OpenView();
        Assert.Empty(view.Alarms());
        Assert.Equal(4, view.Revision);
    }

    [Fact]
    public void Updates_may_exceed_the_quota_by_a_tenth()
    {
        Set(new() { Prefix = Bytes("a/"), Bytes = 100, Keys = 1 });
        Apply(Put("a/1", 97));

        Assert.Null(Apply(Put("a/1", 107)));
        Assert.Equal(StoreError.NoSpace, Apply(Put("a/1", 108)));
    }

    [Fact]
    public void Writes_that_do_not_grow_a_prefix_work_far_above_its_quota()
    {
        Apply(Txn(Put("a/1", 500), Put("a/2", 500)));
        Set(new() { Prefix = Bytes("a/"), Bytes = 0, Keys = 0 });

        Assert.Null(Apply(Put("a/1", 500)));
        Assert.Null(Apply(Txn(Delete("a/1", "a/2"), Put("a/3", 500))));
        Assert.Null(Apply(Txn(Put("a/2", 600), Put("a/3", 400))));
        Assert.Null(Apply(Delete("a/", "a0")));
    }

    [Fact]
    public void A_key_that_a_transaction_deletes_twice_frees_its_space_once()
    {
        Apply(Put("a/1", 100));
        Set(new() { Prefix = Bytes("a/"), Bytes = 103 });

        Assert.Equal(StoreError.NoSpace, Apply(Txn(Delete("a/1", "a/2"), Delete("a/1", ""), Put("a/3", 200))));
    }

    [Fact]
    public void A_delete_is_compared_only_with_the_earlier_puts_near_its_range()
    {
        Set(new() { Prefix = Bytes("a/"), Keys = 0 });

        Assert.InRange(CountComparisons(10_000) / CountComparisons(1_000), 1, 20);

        double CountComparisons(int keys)
        {
            var puts = Enumerable.Range(0, keys).Select(static i => Put($"a/{i:d5}", 1));
            var deletes = Enumerable.Range(0, keys / 2).Select(static i => Delete($"a/{2 * i:d5}", $"a/{(2 * i) + 1:d5}"));
            var comparisons = 0L;
            var order = Comparer<ByteString>.Create((left, right) =>
            {
                comparisons++;
                return left.Span.SequenceCompareTo(right.Span);
            });
            using var view = _store.OpenView();

            var growths = WriteGrowth.Predict(view.Reader, _store.Quotas, Txn([.. puts, .. deletes]).Success, order);

            Assert.Equal(keys / 2, Assert.Single(growths).Keys);
            return comparisons;
        }
    }

    [Fact]
    public void Only_the_selected_branch_counts()
    {
        Set(new() { Prefix = Bytes("a/"), Keys = 0 });
        var request = Txn(Put("b", 1));
        request.Failure.Add(new RequestOp { RequestPut = Put("a/1", 1) });

        Assert.Null(Apply(request));
    }

    [Fact]
    public void Needs_its_cluster_version_also_after_a_restore_from_a_snapshot_in_the_format_of_etcd()
    {
        Apply(Put("a/1", 1_000));
        Set(new() { Keys = 1, WriteRate = 5, Owner = "someone" });
        using var source = _store.OpenView();
        using var file = new MemoryStream([.. EtcdSnapshotExport.ReadChunks(source, () => { }).SelectMany(chunk => chunk.Blob)]);
        using var restored = new InMemoryOrderedStore();

        EtcdSnapshotImport.Run(file, restored, default);

        _store = new(restored);
        using var view = _store.OpenView();
        Assert.Equal(source.Quotas(), view.Quotas());
        Assert.Equal(StoreError.NoSpace, Apply(Put("b", 0)));
    }

    /// <summary>The second store applies the same commands in other batches and with restarts, as a replay of the log does.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Counters_equal_a_scan_and_a_replay_reaches_the_same_decisions(int seed)
    {
        var random = new Random(seed);
        var commands = Enumerable.Range(0, 400).Select(_ => random.Next(12) switch
        {
            0 => new Command { SetQuota = new() { Prefix = Prefix(), Keys = random.Next(20), Bytes = random.Next(9_000) } },
            1 => new Command { SetQuota = new() { Prefix = Prefix() } },
            2 => Command(new LeaseGrantRequest { ID = 1, TTL = 60 }),
            3 => Command(new LeaseRevokeRequest { ID = 1 }),
            4 => Command(Txn(Put(Key(), 600), Delete(Key(), random.Next(4) == 0 ? "\0" : Key()), Put(Key(), 20))),
            _ => Command(new PutRequest(Put(Key(), random.Next(900))) { Lease = random.Next(2) }),
        }).ToList();

        var decisions = commands.ConvertAll(command =>
        {
            var before = Scan();
            var error = Apply(command);
            foreach (var (prefix, (quota, keys, bytes)) in Scan().Where(one => command.SetQuota is null))
            {
                Assert.InRange(keys, 0, Math.Max(quota.Keys, before[prefix].Keys));
                Assert.InRange(bytes, 0, Math.Max(quota.Bytes * 11 / 10, before[prefix].Bytes));
            }

            return error;
        });

        using var disk = new InMemoryOrderedStore();
        var replayed = commands.Chunk(37).SelectMany(batch =>
        {
            var store = new KeyValueStore(disk);
            var transaction = store.Begin();
            var errors = batch.Select(command => transaction.Apply(command).Error).ToList();
            store.Commit(transaction);
            return errors;
        }).ToList();
        using var original = _store.OpenView();
        using var replica = new KeyValueStore(disk).OpenView();
        Assert.Equal(decisions, replayed);
        Assert.Contains(StoreError.NoSpace, decisions);
        Assert.Equal(original.HashState(_ => { }), replica.HashState(_ => { }));

        ByteString Prefix() => Bytes(Key()[..random.Next(3)]);

        string Key() => $"{random.Next(3)}{random.Next(3)}{random.Next(3)}";
    }

    private static PutRequest Put(string key, int bytes) => new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) };

    private static DeleteRangeRequest Delete(string key, string end) => new() { Key = Bytes(key), RangeEnd = Bytes(end) };

    private static TxnRequest Txn(params IMessage[] operations) => new()
    {
        Success =
        {
            from one in operations
            select one is PutRequest put ? new RequestOp { RequestPut = put } : new() { RequestDeleteRange = (DeleteRangeRequest)one },
        },
    };

    /// <summary>Returns the quotas, after comparing their counters with the keys.</summary>
    private Dictionary<ByteString, (Quota Quota, long Keys, long Bytes)> Scan()
    {
        using var view = _store.OpenView();
        return view.Quotas().ToDictionary(status => status.Quota.Prefix, status =>
        {
            var (first, end) = Prefixes.RangeOf(status.Quota.Prefix);
            var pairs = view.Range(new() { Key = first, RangeEnd = end }).Response!.Kvs;
            Assert.Equal((pairs.Count, pairs.Sum(pair => pair.Key.Length + pair.Value.Length)), (status.Keys, status.Bytes));
            return (status.Quota, status.Keys, status.Bytes);
        });
    }

    private void Set(Quota quota) => Assert.Null(Apply(new Command { SetQuota = quota }));

    private StoreError? Apply(IMessage request)
    {
        var transaction = _store.Begin();
        var error = transaction.Apply(request as Command ?? Command(request)).Error;
        _store.Commit(transaction);
        return error;
    }
}
