// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.AlarmRequest.Types;

namespace Raft.KeyValue.Tests;

/// <summary>Tests how a backup is reset before it is restored into a new cluster.</summary>
public sealed class ResetForRestoreTests
{
    private readonly TestStore _store = new();

    public ResetForRestoreTests()
    {
        for (var round = 1; round <= 3; round++)
            _store.Put("a", $"{round}");
    }

    [Fact]
    public void Increasing_the_revision_keeps_the_current_data_and_compacts_the_history()
    {
        Reset(100);
        Assert.Equal((104, 104), (_store.Store.Revision, _store.Store.CompactedRevision));
        var pair = _store.Range("a").Kvs.Single();
        Assert.Equal(("3", 2, 4, 3), (pair.Value.ToStringUtf8(), pair.CreateRevision, pair.ModRevision, pair.Version));
        Assert.Equal(StoreError.Compacted, _store.TryRange(new RangeRequest { Key = Bytes("a"), Revision = 4 }).Error);
        Assert.Equal(StoreError.Compacted, _store.TryRange(new RangeRequest { Key = Bytes("a"), Revision = 103 }).Error);
        Assert.Equal(105, _store.Put("a", "4").Header.Revision);
        Assert.Equal("3", _store.Get("a", revision: 104));

        _store.DeleteCompacted(10);
        Assert.Equal("3", _store.Get("a", revision: 104));
        _store.Compact(105);
        _store.DeleteCompacted(10);
        Assert.Equal("4", _store.Get("a"));
    }

    [Fact]
    public void The_history_remains_if_the_revision_is_not_increased()
    {
        _store.Compact(3);
        Reset(0);
        Assert.Equal((4, 3), (_store.Store.Revision, _store.Store.CompactedRevision));
        Assert.Equal("2", _store.Get("a", revision: 3));
    }

    [Fact]
    public void A_restore_clears_all_alarms()
    {
        _store.Do<AlarmResponse>(new AlarmRequest { Action = AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 7 });
        _store.Do<AlarmResponse>(new AlarmRequest { Action = AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = 8 });
        Reset(0);
        using var view = _store.Store.OpenView();
        Assert.Empty(view.Alarms());
        _store.Put("a", "4");
    }

    private void Reset(long bump)
    {
        var transaction = _store.Store.Begin();
        transaction.ResetForRestore(bump);
        _store.Store.Commit(transaction);
    }
}
