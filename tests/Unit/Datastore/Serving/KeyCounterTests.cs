// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

public sealed class KeyCounterTests : IDisposable
{
    private readonly InMemoryOrderedStore _disk = new();

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void Follows_puts_deletes_and_revocations_without_a_scan()
    {
        using var store = new ConcurrentStore(_disk);
        Commit(store, Put("a"), Put("a"), Put("b"), new LeaseGrantRequest { ID = 7, TTL = 60 }, Put("c", lease: 7));
        Assert.Equal(3, store.Keys.Count);

        Commit(store, Delete("a"), Delete("missing"), new LeaseRevokeRequest { ID = 7 });
        Assert.Equal(1, store.Keys.Count);

        Commit(store, Put("a"));
        Assert.Equal(2, store.Keys.Count);
    }

    [Fact]
    public void Includes_the_commits_before_and_during_the_scan()
    {
        using (var earlier = new ConcurrentStore(_disk))
            Commit(earlier, [.. Enumerable.Range(0, 10_000).Select(i => Put($"k{i}")), Delete("k0")]);
        using var store = new ConcurrentStore(_disk);
        Commit(store, Put("\0"));
        Assert.Null(store.Keys.Count);

        var added = 0;
        store.Keys.Scan(() => Commit(store, Put($"a{added++}"), Put($"z{added++}")));

        Assert.NotEqual(0, added);
        Assert.Equal(10_000 + added, store.Keys.Count);
    }

    [Fact]
    public void Counts_again_after_a_snapshot_has_replaced_the_data()
    {
        using var store = new ConcurrentStore(_disk);
        using (var leader = new ConcurrentStore(_disk))
            Commit(leader, Put("a"), Put("b"));

        store.Reload();
        Assert.Null(store.Keys.Count);
        store.Keys.Scan(static () => { });
        Assert.Equal(2, store.Keys.Count);
    }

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
