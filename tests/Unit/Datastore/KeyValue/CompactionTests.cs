// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

public sealed class CompactionTests
{
    private readonly TestStore _store = new();

    public CompactionTests()
    {
        for (var round = 1; round <= 4; round++)
            _store.Put("a", $"{round}");
        _store.Put("b", "1");
        _store.Delete("b");
    }

    [Fact]
    public void Only_revisions_before_the_compacted_one_become_unreadable()
    {
        _store.Compact(4);
        Assert.Equal("3", _store.Get("a", revision: 4));
        Assert.Equal(StoreError.Compacted, _store.TryRange(new RangeRequest { Key = Bytes("a"), Revision = 3 }).Error);
        Assert.Equal(7, _store.Range("a").Header.Revision);
    }

    [Fact]
    public void Rejects_compactions_to_compacted_and_future_revisions()
    {
        _store.Compact(4);
        Assert.Equal(StoreError.Compacted, _store.GetError(new CompactionRequest { Revision = 4 }));
        Assert.Equal(StoreError.FutureRevision, _store.GetError(new CompactionRequest { Revision = 8 }));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(100)]
    public void Deletes_the_history_before_the_compacted_revision(int stepSize)
    {
        for (var round = 0; round < 40; round++)
            _store.Put("hot", $"{round}");
        Assert.True(CountOf('i') > 1);
        _store.Compact(_store.Revision);
        Assert.True(_store.Store.HasCompactionWork);
        _store.DeleteCompacted(stepSize);

        Assert.False(_store.Store.HasCompactionWork);
        Assert.Equal((2, 0, 1), (CountOf('k'), CountOf('i'), CountOf('H')));
        Assert.Equal(("4", "39"), (_store.Get("a"), _store.Get("hot")));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(1_000)]
    public void Compacting_a_large_delete_keeps_later_versions_and_tombstones(int stepSize)
    {
        for (var key = 0; key < 400; key++)
            _store.Put($"m{key:000}", "old");
        _store.Delete("m", "n");
        _store.Put("m200", "deleted again");
        _store.Put("m250x", "between");
        var compacted = _store.Put("m300", "new").Header.Revision;
        _store.Delete("m200", "m300");

        _store.Compact(compacted);
        _store.DeleteCompacted(stepSize);

        Assert.Equal(["deleted again", "between", "new"], _store.Range("m", "n", compacted).Kvs.Select(pair => pair.Value.ToStringUtf8()));
        Assert.Equal(2, CountOf((char)Layout.KeyLayout.Deleted));
    }

    [Fact]
    public void A_compaction_step_deletes_at_most_the_given_number_of_changes()
    {
        _store.Compact(7);
        var before = CountOf('H');
        _store.Store.CompactStep(2);
        Assert.Equal(before - 2, CountOf('H'));
    }

    [Fact]
    public void Compaction_continues_after_a_restart()
    {
        _store.Compact(7);
        _store.Store.CompactStep(2);

        var reopened = new KeyValueStore(_store.Disk);
        reopened.CompactStep(4);
        Assert.False(reopened.HasCompactionWork);
        Assert.Equal(1, CountOf('H'));
    }

    [Fact]
    public void A_revision_with_many_changes_can_be_compacted_in_several_steps()
    {
        for (var key = 0; key < 50; key++)
            _store.Put($"many/{key}", "x");
        _store.Delete("many/", "many0");
        _store.Put("after", "x");
        _store.Compact(_store.Revision - 1);
        _store.DeleteCompacted(7);
        Assert.Equal((2, 50, 51), (CountOf('k'), CountOf('d'), CountOf('H')));
        _store.Compact(_store.Revision);
        _store.DeleteCompacted(7);
        Assert.Equal((2, 0, 1), (CountOf('k'), CountOf('d'), CountOf('H')));
    }

    [Fact]
    public void A_view_can_still_read_revisions_that_are_compacted_after_it_was_opened()
    {
        _store.Put("c", "1");
        using var view = _store.Store.OpenView();
        _store.Compact(8);
        _store.DeleteCompacted();
        Assert.Empty(_store.Range("b").Kvs);
        Assert.Equal("1", view.Range(new RangeRequest { Key = Bytes("a"), Revision = 2 }).Response!.Kvs[0].Value.ToStringUtf8());
        Assert.Equal("1", view.Range(new RangeRequest { Key = Bytes("b"), Revision = 6 }).Response!.Kvs[0].Value.ToStringUtf8());
    }

    [Fact]
    public void The_history_of_a_recreated_key_includes_versions_before_its_deletion()
    {
        _store.Put("b", "2");
        Assert.Equal(("1", null, "2"), (_store.Get("b", revision: 6), _store.Get("b", revision: 7), _store.Get("b", revision: 8)));
        _store.Compact(7);
        _store.DeleteCompacted();
        Assert.Equal((null, "2"), (_store.Get("b", revision: 7), _store.Get("b", revision: 8)));
        Assert.Equal(1, _store.Range("b").Kvs[0].Version);
    }

    [Fact]
    public void Puts_deletes_and_compactions_each_change_the_hash()
    {
        var other = new TestStore();
        for (var round = 1; round <= 4; round++)
            other.Put("a", $"{round}");
        other.Put("b", "1");
        other.Delete("b");
        Assert.Equal(other.Hash().Hash, _store.Hash().Hash);
        var hashes = new HashSet<uint> { _store.Hash().Hash };

        _store.Put("c", "");
        Assert.True(hashes.Add(_store.Hash().Hash));
        _store.Delete("c");
        Assert.True(hashes.Add(_store.Hash().Hash));
        _store.Compact(4);
        Assert.True(hashes.Add(_store.Hash().Hash));
        Assert.Equal((9, 4, 9), (_store.Hash().Header.Revision, _store.Hash().CompactRevision, _store.Hash().HashRevision));
    }

    private int CountOf(char keyspace) => _store.Disk.Content.Count(entry => entry.Key[0] == keyspace);
}
