// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.InMemory;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>Tests reads of keys with many versions.</summary>
[Trait("Cases", "scaled")]
public sealed class HistoryTests
{
    [Fact]
    public void Reads_return_the_correct_value_at_every_uncompacted_revision() =>
        Gen.Select(Gen.Int[1, 150], Gen.Int, Gen.Int[0, 150], Gen.Int[1, 40]).Seeded().Sample((changes, seed, compacted, step) =>
        {
            var (store, random) = (new TestStore(), new Random(seed));
            var expected = new Dictionary<long, string?> { [1] = null };
            for (var change = 0; change < changes; change++)
            {
                if (random.Next(8) == 0)
                    store.Delete("a");
                else
                    store.Put("a", $"{change}");
                expected[store.Revision] = store.Get("a");
                if (random.Next(3) == 0)
                    store.Put("b", "x");
                expected.TryAdd(store.Revision, store.Get("a"));
                if (change == compacted)
                {
                    store.Compact(Math.Max(1, store.Revision - random.Next(60)));
                    store.DeleteCompacted(step);
                }
            }

            foreach (var (revision, value) in expected)
            {
                if (revision < store.Store.CompactedRevision)
                    continue;
                Assert.Equal(value, store.Get("a", revision));
                var range = store.TryRange(new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b"), Revision = revision }).Response!;
                Assert.Equal(value, range.Kvs.SingleOrDefault()?.Value.ToStringUtf8());
            }
        }, iter: RandomCases.Scale(300));

    [Fact]
    public void The_cost_of_a_historical_read_is_bounded_by_the_index_interval()
    {
        var disk = new ReadCountingStore();
        var store = new KeyValueStore(disk);
        for (var version = 1; version <= 1_000; version++)
        {
            var transaction = store.Begin();
            transaction.Apply(new() { Put = new() { Key = Bytes("a"), Value = Bytes($"{version}") } });
            store.Commit(transaction);
        }

        using var view = store.OpenView();
        var readsMax = 0;
        for (var revision = 2; revision <= 1_001; revision += 37)
        {
            disk.Reads = 0;
            var pair = view.Range(new RangeRequest { Key = Bytes("a"), Revision = revision }).Response!.Kvs[0];
            Assert.Equal($"{revision - 1}", pair.Value.ToStringUtf8());
            readsMax = Math.Max(readsMax, disk.Reads);
        }

        Assert.InRange(readsMax, StoredVersion.IndexInterval, (2 * StoredVersion.IndexInterval) + 2);
    }

    [Fact]
    public void Rejects_data_in_a_different_format_and_explains_how_to_fix_it()
    {
        var store = new TestStore();
        store.Put("a", "1");
        var state = store.Disk.Get(KeyLayout.State.Span)!;
        foreach (var record in new[] { state[..^1], [1, .. state[1..]], [] })
        {
            var batch = new OrderedBatch();
            batch.Put(KeyLayout.State, record);
            store.Disk.Write(batch);
            var error = Assert.Throws<InvalidDataException>(() => new KeyValueStore(store.Disk));
            Assert.Contains("Unsupported data format", error.Message, StringComparison.Ordinal);
        }
    }

    private sealed class ReadCountingStore : IOrderedStore
    {
        private readonly InMemoryOrderedStore _below = new();

        public int Reads { get; set; }

        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            Reads++;
            return _below.Get(key);
        }

        public IOrderedCursor OpenCursor() => _below.OpenCursor();

        public IOrderedReader OpenView() => this;

        public void Write(OrderedBatch batch) => _below.Write(batch);

        public void Dispose()
        {
        }
    }
}
