// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

public sealed class RevisionTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void A_range_with_a_limit_of_long_MaxValue_returns_all_keys()
    {
        _store.Put("a", "1");
        _store.Put("b", "1");
        var response = _store.Range(new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("z"), Limit = long.MaxValue });
        Assert.Equal((2, 2, false), (response.Kvs.Count, response.Count, response.More));
    }

    [Theory]
    [InlineData(RangeRequest.Types.SortTarget.Value)]
    [InlineData(RangeRequest.Types.SortTarget.Mod)]
    public void A_range_request_can_be_canceled_during_sorting(RangeRequest.Types.SortTarget target)
    {
        const int Keys = 20_000;
        var puts = Enumerable.Range(0, Keys).Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"{i}") } });
        _store.Txn(new TxnRequest { Success = { puts } });
        using var view = _store.Store.OpenView();
        var request = new RangeRequest
        {
            Key = Bytes("\0"),
            RangeEnd = Bytes("\0"),
            SortTarget = target,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
        };

        var read = 0;
        var cancelsSort = new TestObserver(() => new CancellationToken(read == Keys).ThrowIfCancellationRequested(), _ => read++);
        Assert.Throws<OperationCanceledException>(() => view.Range(request, read: cancelsSort));
    }

    [Fact]
    public void An_empty_store_has_revision_1() => Assert.Equal(1, _store.Range("a").Header.Revision);

    [Fact]
    public void Each_put_creates_a_revision()
    {
        Assert.Equal(2, _store.Put("a", "1").Header.Revision);
        Assert.Equal(3, _store.Put("a", "2").Header.Revision);
        var pair = Assert.Single(_store.Range("a").Kvs);
        Assert.Equal((2, 3, 2, "2"), (pair.CreateRevision, pair.ModRevision, pair.Version, pair.Value.ToStringUtf8()));
    }

    [Fact]
    public void A_recreated_key_has_a_new_create_revision_and_restarts_at_version_1()
    {
        _store.Put("a", "1");
        _store.Delete("a");
        _store.Put("a", "2");
        var pair = Assert.Single(_store.Range("a").Kvs);
        Assert.Equal((4, 4, 1), (pair.CreateRevision, pair.ModRevision, pair.Version));
    }

    [Fact]
    public void Deleting_missing_keys_does_not_create_a_revision()
    {
        var response = _store.Delete("a", "z");
        Assert.Equal((0, 1), (response.Deleted, response.Header.Revision));
        Assert.Equal(1, _store.Revision);
        Assert.Empty(_store.LastEvents);
    }

    [Fact]
    public void Deleting_several_keys_creates_one_revision()
    {
        foreach (var key in new[] { "a", "b", "c" })
            _store.Put(key, key);
        var response = _store.Delete("a", "c", prevKv: true);
        Assert.Equal((2, 5), (response.Deleted, response.Header.Revision));
        Assert.Equal(["a", "b"], response.PrevKvs.Select(pair => pair.Value.ToStringUtf8()));
        Assert.Equal(["c"], _store.Range("a", "\0").Kvs.Select(pair => pair.Key.ToStringUtf8()));
    }

    [Fact]
    public void Rejected_commands_have_no_effect()
    {
        _store.Put("a", "1");
        var before = _store.Disk.Content.ToList();
        Assert.Equal(StoreError.KeyNotFound, _store.GetError(new PutRequest { Key = Bytes("b"), IgnoreValue = true }));
        Assert.Equal(StoreError.LeaseNotFound, _store.GetError(new PutRequest { Key = Bytes("b"), Lease = 7 }));
        Assert.Equal(StoreError.KeyNotProvided, _store.GetError(new DeleteRangeRequest()));
        Assert.Equal(before, _store.Disk.Content);
    }

    [Fact]
    public void Historical_revisions_are_readable()
    {
        _store.Put("a", "1");
        _store.Put("a", "2");
        _store.Delete("a");
        _store.Put("a", "3");
        Assert.Equal([null, "1", "2", null, "3"], Enumerable.Range(1, 5).Select(revision => _store.Get("a", revision)));
        Assert.Equal(5, _store.Range("a", revision: 2).Header.Revision);
        Assert.Equal(StoreError.FutureRevision, _store.TryRange(new RangeRequest { Key = Bytes("a"), Revision = 6 }).Error);
    }

    [Fact]
    public void Writes_are_visible_immediately_within_a_transaction_and_to_views_after_the_commit()
    {
        var transaction = _store.Store.Begin();
        transaction.Apply(Command(new PutRequest { Key = Bytes("a"), Value = Bytes("1") }));
        var second = transaction.Apply(Command(new PutRequest { Key = Bytes("a"), Value = Bytes("2"), PrevKv = true }));
        transaction.PutNodeValue("applied"u8, new byte[] { 42 });
        Assert.Equal("1", ((PutResponse)second.Response!).PrevKv.Value.ToStringUtf8());
        Assert.Null(_store.Get("a"));

        _store.Store.Commit(transaction);

        using var view = _store.Store.OpenView();
        Assert.Equal("2", _store.Get("a"));
        Assert.Equal("1", _store.Get("a", revision: 2));
        Assert.Equal([42], view.GetNodeValue("applied"u8));
    }

    [Fact]
    public void Later_commits_do_not_change_a_view()
    {
        _store.Put("a", "1");
        using var view = _store.Store.OpenView();
        _store.Put("a", "2");
        var response = view.Range(new RangeRequest { Key = Bytes("a") }).Response!;
        Assert.Equal(("1", 2), (response.Kvs[0].Value.ToStringUtf8(), response.Header.Revision));
    }

    [Fact]
    public void A_reopened_store_has_the_same_state()
    {
        _store.Put("a", "1");
        _store.Compact(2);
        var reopened = new KeyValueStore(_store.Disk.Clone());
        Assert.Equal((2, 2, true), (reopened.Revision, reopened.CompactedRevision, reopened.HasCompactionWork));
    }
}
