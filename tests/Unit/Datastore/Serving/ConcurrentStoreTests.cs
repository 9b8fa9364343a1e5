// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

public sealed class ConcurrentStoreTests
{
    [Fact]
    public void Readers_share_a_view_of_the_ordered_store_until_the_next_commit()
    {
        var disk = new CountingStore();
        using (var store = new ConcurrentStore(disk))
        {
            Put(store, "1");
            using (store.OpenView())
            using (store.OpenView())
                Assert.Equal(1, disk.Opened);
            using (store.OpenView())
                Assert.Equal(1, disk.Opened);

            using var before = store.OpenView();
            Put(store, "2");
            using var after = store.OpenView();
            Assert.Equal((2, 3), (before.Revision, after.Revision));
            Assert.Equal(2, disk.Opened);
        }

        Assert.Equal(disk.Opened, disk.Closed);
    }

    /// <summary>A stale shared view would retain the data that the commit deleted until the next read or commit.</summary>
    [Fact]
    public void A_view_that_is_opened_during_a_commit_is_closed_when_its_reader_finishes()
    {
        var disk = new CountingStore();
        using var store = new ConcurrentStore(disk);
        disk.OnOpened = () => Put(store, "1");

        store.OpenView().Dispose();

        Assert.Equal((1, 1), (disk.Opened, disk.Closed));
    }

    [Fact]
    public void Disposing_a_view_twice_releases_it_once()
    {
        var disk = new CountingStore();
        using var store = new ConcurrentStore(disk);
        var view = store.OpenView();
        view.Dispose();
        view.Dispose();
        using var other = store.OpenView();
        Assert.Equal((1, 0), (disk.Opened, disk.Closed));
        Assert.Throws<ObjectDisposedException>(() => view.Range(new RangeRequest { Key = Bytes("a") }));
    }

    /// <summary>Linearizable reads depend on this guarantee.</summary>
    [Fact]
    public async Task A_view_contains_all_commits_made_before_it_was_opened()
    {
        const int Commits = 5000;
        var disk = new CountingStore();
        var committed = 0L;
        using (var store = new ConcurrentStore(disk))
        {
            var readers = Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
            {
                for (var seen = 0L; seen < Commits;)
                {
                    seen = Volatile.Read(ref committed);
                    using var view = store.OpenView();
                    Assert.InRange(view.Revision, seen + 1, long.MaxValue);
                }
            })).ToArray();
            for (var number = 1; number <= Commits; number++)
            {
                Put(store, "x");
                Volatile.Write(ref committed, number);
            }

            await Task.WhenAll(readers);
        }

        Assert.Equal(disk.Opened, disk.Closed);
    }

    /// <summary>Each commit sets two keys to the same value, so different values would reveal a partial commit.</summary>
    [Fact]
    public async Task Concurrent_readers_never_see_a_partial_commit()
    {
        const int Commits = 2000;
        using var store = new ConcurrentStore(new InMemoryOrderedStore());
        using var finished = new CancellationTokenSource();
        var reader = Task.Run(() =>
        {
            var reads = 0;
            for (; !finished.IsCancellationRequested || reads == 0; reads++)
            {
                using var view = store.OpenView();
                var response = view.Range(new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("c") }).Response!;
                Assert.Equal(response.Header.Revision - 1, response.Kvs.Select(pair => pair.Version).FirstOrDefault());
                Assert.True(response.Kvs.Select(pair => (pair.Value, pair.ModRevision)).Distinct().Count() <= 1);
            }
        }, TestContext.Current.CancellationToken);
        for (var number = 0; number < Commits; number++)
        {
            var transaction = store.Begin();
            transaction.Apply(new Command { Txn = new TxnRequest { Success = { PutOperation("a", number), PutOperation("b", number) } } });
            store.Commit(transaction);
        }

        await finished.CancelAsync();
        await reader;

        static RequestOp PutOperation(string key, int value) =>
            new() { RequestPut = new() { Key = Bytes(key), Value = Bytes($"{value}") } };
    }

    private static void Put(ConcurrentStore store, string value)
    {
        var transaction = store.Begin();
        transaction.Apply(new Command { Put = new PutRequest { Key = Bytes("a"), Value = Bytes(value) } });
        store.Commit(transaction);
    }

    private sealed class CountingStore : IOrderedStore
    {
        private readonly InMemoryOrderedStore _store = new();
        private int _opened;
        private int _closed;

        public int Opened => Volatile.Read(ref _opened);

        public int Closed => Volatile.Read(ref _closed);

        public Action? OnOpened { get; set; }

        public IOrderedReader OpenView()
        {
            Interlocked.Increment(ref _opened);
            var view = new View(this, _store.OpenView());
            OnOpened?.Invoke();
            return view;
        }

        public void Write(OrderedBatch batch) => _store.Write(batch);

        public byte[]? Get(ReadOnlySpan<byte> key) => _store.Get(key);

        public IOrderedCursor OpenCursor() => _store.OpenCursor();

        public void Dispose()
        {
        }

        private sealed class View(CountingStore store, IOrderedReader view) : IOrderedReader
        {
            public byte[]? Get(ReadOnlySpan<byte> key) => view.Get(key);

            public IOrderedCursor OpenCursor() => view.OpenCursor();

            public void Dispose()
            {
                Interlocked.Increment(ref store._closed);
                view.Dispose();
            }
        }
    }
}
