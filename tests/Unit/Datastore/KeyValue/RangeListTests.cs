// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using CsCheck;
using Google.Protobuf;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Reading;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.RangeRequest.Types;

namespace Raft.KeyValue.Tests;

[Trait("Cases", "scaled")]
public sealed class RangeListTests
{
    private static readonly int[] ValueSizes = [0, 1, 120, 512, 513, 3_000];
    private static readonly int[] PartSizes = [1, 30, 140, 1_100, ListPart.BytesMax];

    [Theory]
    [InlineData(FormerVersions.Unrecorded)]
    [InlineData(ClusterVersion.Latest)]
    public void A_list_has_the_bytes_of_a_range_at_its_start_despite_writes_new_views_and_discarded_parts(uint version) =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var (store, random) = (new TestStore(version: version), new Random(seed));
            store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = -1, TTL = 60 });
            Change(store, random, changes: 40);
            var request = CreateRequest(random, store.Revision);
            var expected = store.Range(request);
            using var list = new RangeList(store.Store.OpenView, request, partBytesMax: PartSizes[random.Next(PartSizes.Length)]);

            var actual = Read(list, random, betweenScans: () =>
            {
                Change(store, random, changes: 2);
                if (random.Next(2) == 0)
                    list.ReleaseView();
            });

            Assert.True(actual.AsSpan().SequenceEqual(expected.ToByteArray()), $"{request}");
        }, iter: RandomCases.Scale(1_500));

    [Fact]
    public void A_list_that_keeps_its_view_survives_the_compaction_of_its_values() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var (store, random) = (new TestStore(), new Random(seed));
            store.Do<LeaseGrantResponse>(new LeaseGrantRequest { ID = -1, TTL = 60 });
            Change(store, random, changes: 40);
            var request = CreateRequest(random, store.Revision);
            var expected = store.Range(request);
            using var list = new RangeList(store.Store.OpenView, request, partBytesMax: 100);

            Assert.Equal(expected, RangeResponse.Parser.ParseFrom(Read(list, random, () => DeleteAndCompact(store))));
        }, iter: RandomCases.Scale(200));

    [Fact]
    public void A_list_that_has_released_its_view_fails_if_its_revision_is_compacted()
    {
        var store = CreateStore(keys: 10, valueBytes: 600);
        using var list = new RangeList(store.Store.OpenView, All, partBytesMax: 1);
        var next = default(ListPosition);
        list.Scan(default, part => (next = part.Next) == default);

        list.ReleaseView();
        DeleteAndCompact(store);

        Assert.Equal(StoreError.Compacted, list.Scan(next, static _ => throw new InvalidOperationException()).Error);
    }

    [Fact]
    public void A_first_scan_that_is_canceled_leaves_the_revision_to_the_next_attempt()
    {
        var store = CreateStore(keys: 3_000, valueBytes: 0);
        using var list = new RangeList(store.Store.OpenView, new(All) { Limit = 1 });
        var cancel = new TestObserver(onWork: static () => throw new OperationCanceledException());
        Assert.Throws<OperationCanceledException>(() => list.Scan(default, static _ => true, read: cancel));

        store.Put("k", "new");

        Assert.Equal(store.Range(new RangeRequest(All) { Limit = 1 }), RangeResponse.Parser.ParseFrom(Read(list, new(1), () => { })));
    }

    [Theory]
    [InlineData(SortTarget.Key)]
    [InlineData(SortTarget.Mod)]
    [InlineData(SortTarget.Value)]
    public void A_sorted_read_with_a_limit_needs_memory_only_for_its_best_pairs(SortTarget target)
    {
        var (store, listBytes, rangeBytes) = (CreateStore(keys: 500, valueBytes: 10_000), 0, 0);
        var request = new RangeRequest(All) { Limit = 3, SortTarget = target, SortOrder = SortOrder.Descend };
        using var list = new RangeList(store.Store.OpenView, request);
        using var view = store.Store.OpenView();

        list.Scan(default, static _ => true, read: new TestObserver(onPart: bytes => listBytes += bytes));
        view.Range(request, read: new TestObserver(onPart: bytes => rangeBytes += bytes));

        Assert.InRange(rangeBytes, 30_000, 31_000);
        Assert.InRange(listBytes, 1, target == SortTarget.Value ? 31_000 : 100);
    }

    [Theory]
    [InlineData(500)]
    [InlineData(5_000)]
    public void The_index_of_a_long_sorted_list_holds_few_values(int valueBytes)
    {
        var (store, indexBytes) = (CreateStore(keys: 1_000, valueBytes), 0);
        using var list = new RangeList(store.Store.OpenView, new(All) { SortOrder = SortOrder.Descend }, partBytesMax: 1_000);

        list.Scan(default, static _ => false, read: new TestObserver(onPart: bytes => indexBytes += bytes));

        Assert.InRange(indexBytes, 1_000, 1_000 * 40);
    }

    private static RangeRequest All => new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    /// <summary>Scans up to three parts at a time, and uses only some of them. Also checks the size that the first scan measures.</summary>
    private static byte[] Read(RangeList list, Random random, Action betweenScans)
    {
        var (written, last, measured) = (new ArrayBufferWriter<byte>(), (ListPart?)null, 0L);
        while (last?.Tail is null)
        {
            var (parts, wanted) = (new List<ListPart>(), random.Next(1, 4));
            var (error, bytes) = list.Scan(last?.Next ?? default, Take, measures: last is null);
            Assert.Null(error);
            measured += bytes;
            foreach (var part in parts.Take(random.Next(1, 4)))
            {
                list.Fill(part);
                written.Write(part.Bytes.Span);
                part.Dispose();
                last = part;
            }

            betweenScans();

            bool Take(ListPart part)
            {
                parts.Add(part);
                return parts.Count < wanted;
            }
        }

        last.Tail.WriteTo(written);
        Assert.Equal(measured, written.WrittenCount);
        return [.. new RangeResponse { Header = new() { Revision = list.HeaderRevision } }.ToByteArray(), .. written.WrittenSpan];
    }

    private static RangeRequest CreateRequest(Random random, long revision)
    {
        var isSorted = random.Next(2) == 0;
        return new()
        {
            Key = Bytes(random.Next(8) == 0 ? "k3" : "k"),
            RangeEnd = Bytes(random.GetItems(["\0", "\0", "\0", "k5", "k5", "a", ""], 1)[0]),
            Limit = random.Next(2) * random.Next(-1, 12),
            KeysOnly = random.Next(4) == 0,
            CountOnly = random.Next(12) == 0,
            Revision = random.Next(2) * random.NextInt64(revision),
            SortTarget = isSorted ? (SortTarget)random.Next(5) : SortTarget.Key,
            SortOrder = isSorted ? (SortOrder)random.Next(3) : SortOrder.None,
            MinModRevision = random.Next(4) == 0 ? random.NextInt64(revision) : 0,
            MaxCreateRevision = random.Next(4) == 0 ? random.NextInt64(revision) : 0,
        };
    }

    private static void Change(TestStore store, Random random, int changes)
    {
        for (var change = 0; change < changes; change++)
        {
            var (key, value) = ($"k{random.Next(20)}", new string((char)('a' + random.Next(5)), ValueSizes[random.Next(ValueSizes.Length)]));
            if (random.Next(6) == 0)
                store.Delete(key);
            else
                store.Do<PutResponse>(new PutRequest { Key = Bytes(key), Value = Bytes(value), Lease = -random.Next(2) });
        }
    }

    private static void DeleteAndCompact(TestStore store)
    {
        store.Put("k", "");
        store.Delete("k", "l");
        store.Compact(store.Revision);
        store.DeleteCompacted();
    }

    private static TestStore CreateStore(int keys, int valueBytes)
    {
        var store = new TestStore();
        for (var key = 0; key < keys; key++)
            store.Put($"k{key:0000}", $"{key:0000}".PadRight(valueBytes));
        return store;
    }
}
