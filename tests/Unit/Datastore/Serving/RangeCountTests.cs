// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Tests.Watching;

namespace Raft.Serving.Tests;

public sealed class RangeCountTests : IDisposable
{
    private const int Keys = 2_000;

    private readonly MeasuredStore _ordered = new();
    private readonly ConcurrentStore _store;

    public RangeCountTests()
    {
        _store = new ConcurrentStore(_ordered);
        Apply([.. Enumerable.Range(0, Keys).Select(Put)]);
        _store.Summaries.Refine(static () => { });
    }

    [Fact]
    public void Counting_a_range_visits_only_the_keys_at_its_ends()
    {
        const int Many = 100_000;
        Apply([.. Enumerable.Range(Keys, Many - Keys).Select(Put)]);
        while (_store.Summaries.Refine(static () => { }))
            Apply(Delete(500, 503), Put(501));
        var request = new RangeRequest { Key = Key(7), RangeEnd = Key(Many - 1), Limit = 1, Revision = _store.Revision };
        var before = _ordered.CursorMoves;

        Assert.Equal(Many - 10, Read(request).Count);
        Apply(Delete(50_000, 50_010));
        using var view = _store.OpenView();
        var transaction = view.Txn(new() { Success = { new RequestOp { RequestRange = new(request) { Key = Key(6) } } } }).Response!;
        Assert.Equal(Many - 9, transaction.Responses[0].ResponseRange.Count);
        Assert.InRange(_ordered.CursorMoves - before, 0, 1_500);
    }

    /// <summary>Regression test: the server scanned 2,048 keys before it moved such a read to the background, and began again.</summary>
    [Fact]
    public void A_long_scan_reports_its_work_before_it_reads_a_key_and_a_short_one_never_does()
    {
        const int Many = 10_000;
        var upgrade = _store.Begin();
        upgrade.UpgradeFormat(Protocol.ClusterVersion.Latest); // format 4 would scan the tombstones
        _store.Commit(upgrade);
        Apply([.. Enumerable.Range(Keys, Many - Keys).Select(Put)]);
        _store.Summaries.Refine(static () => { });
        Apply(Delete(6_000, 9_000));
        var cancel = new TestObserver(onWork: static () => throw new OperationCanceledException());
        var request = new RangeRequest { Key = Key(100), RangeEnd = Key(3_100), KeysOnly = true };
        using var view = _store.OpenView();
        using var list = new RangeList(_store.OpenView, request);
        var before = _ordered.CursorMoves;

        Assert.Throws<OperationCanceledException>(() => view.Range(request, read: cancel));
        Assert.Throws<OperationCanceledException>(() => list.Scan(default, static _ => true, read: cancel));

        Assert.Equal(before, _ordered.CursorMoves);
        Assert.Equal(3_000, view.Range(new(request) { Limit = 500 }, read: cancel).Response!.Count);
        Assert.Equal(3_000, view.Range(new(request) { CountOnly = true }, read: cancel).Response!.Count);
        Assert.Equal(1_900, view.Range(new(request) { RangeEnd = Key(2_000) }, read: cancel).Response!.Count);
        Assert.Equal(1_000, view.Range(new() { Key = Key(6_000), RangeEnd = Key(Many) }, read: cancel).Response!.Count);
    }

    [Fact]
    public void Paginating_a_range_takes_linear_time_despite_concurrent_writes()
    {
        const int PageKeys = 50;
        var (revision, before) = (_store.Revision, _ordered.CursorMoves);
        for (var first = 0; first < Keys; first += PageKeys)
        {
            var page = Read(new RangeRequest { Key = Key(first), RangeEnd = Key(Keys), Limit = PageKeys, Revision = revision });
            Assert.Equal(Keys - first, page.Count);
            Apply(Delete(first, first + 2));
        }

        Assert.InRange(_ordered.CursorMoves - before, 0, 5 * Keys);
    }

    [Fact]
    public void Pagination_does_not_evict_the_counts_of_other_ranges()
    {
        var other = new RangeRequest { Key = Key(0), RangeEnd = Key(Keys - 1), CountOnly = true, Revision = _store.Revision };
        Apply(Delete(0, Keys / 2));
        Read(other);
        for (var first = 0; first < 300; first++)
            Read(new RangeRequest { Key = Key(first), RangeEnd = Key(Keys), Limit = 1, Revision = other.Revision });
        var before = _ordered.CursorMoves;

        Read(other);

        Assert.InRange(_ordered.CursorMoves - before, 0, 100);
    }

    [Fact]
    public void A_range_is_rescanned_if_that_is_cheaper_than_reading_the_changes_since_its_revision()
    {
        var request = new RangeRequest { Key = Key(0), RangeEnd = Key(200), CountOnly = true, Revision = _store.Revision };
        var large = new Command { Put = new() { Key = Key(Keys), Value = ByteString.CopyFrom(new byte[500_000]) } };
        Apply([.. Enumerable.Repeat(large, 20)]);
        var before = _ordered.ChangesVisited;

        Assert.Equal(200, Read(request).Count);
        Assert.InRange(_ordered.ChangesVisited - before, 0, 3);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Responses_match_those_of_a_store_without_a_summary(int seed)
    {
        var random = new Random(seed);
        ByteString[] starts = [ByteString.CopyFrom(0), Key(0), Key(7), Key(40), Key(100), Key(350)];
        ByteString[] ends = [ByteString.CopyFrom(0), Key(300), Key(450)];
        for (var step = 0; step < 400; step++)
        {
            var key = random.Next(500);
            Apply(random.Next(20) switch
            {
                0 => new Command { Compact = new() { Revision = _store.Revision - random.Next(10) } },
                < 8 => Delete(key, key + random.Next(4)),
                _ => Put(key),
            });
            var request = new RangeRequest
            {
                Key = starts[random.Next(starts.Length)],
                RangeEnd = ends[random.Next(ends.Length)],
                Limit = 1 + random.Next(3),
                CountOnly = random.Next(2) == 0,
                Revision = random.Next(2) * Math.Max(_store.CompactedRevision, _store.Revision - random.Next(10)),
            };

            using var uncached = new KeyValueStore(_ordered).OpenView();
            Assert.Equal(uncached.Range(request).Response, Read(request));
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _ordered.Dispose();
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"key{number:00000}");

    private static Command Put(int key) => new() { Put = new() { Key = Key(key) } };

    private static Command Delete(int first, int end) => new() { DeleteRange = new() { Key = Key(first), RangeEnd = Key(end) } };

    private void Apply(params Command[] commands)
    {
        var transaction = _store.Begin();
        foreach (var command in commands)
            transaction.Apply(command);
        _store.Commit(transaction);
        _store.CompactStep(int.MaxValue);
    }

    private RangeResponse Read(RangeRequest request)
    {
        using var view = _store.OpenView();
        return view.Range(request).Response!;
    }
}
