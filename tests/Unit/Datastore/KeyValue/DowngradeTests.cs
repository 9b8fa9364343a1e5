// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.DowngradeRequest.Types;

namespace Raft.KeyValue.Tests;

public sealed class DowngradeTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Only_one_downgrade_can_be_enabled_at_a_time()
    {
        Assert.Equal(StoreError.NoDowngrade, _store.GetError(Cancel()));
        Assert.Equal(new DowngradeInfo(), Info(_store.Store));

        _store.Do<DowngradeResponse>(Enable());
        Assert.Equal(StoreError.DowngradeInProgress, _store.GetError(Enable()));
        Assert.Equal(new DowngradeInfo { Enabled = true, TargetVersion = "3.4.0" }, Info(_store.Store));

        _store.Do<DowngradeResponse>(Cancel());
        Assert.Equal(StoreError.NoDowngrade, _store.GetError(Cancel()));
        Assert.Equal(new DowngradeInfo(), Info(_store.Store));
    }

    [Fact]
    public void A_downgrade_survives_a_restart_without_changing_the_revision_or_the_hash()
    {
        _store.Put("a", "1");
        var (revision, hash) = (_store.Revision, _store.Hash());

        _store.Do<DowngradeResponse>(Enable());

        Assert.Equal((revision, hash), (_store.Revision, _store.Hash()));
        Assert.True(Info(new KeyValueStore(_store.Disk.Clone())).Enabled);
    }

    [Fact]
    public void Alarms_do_not_prevent_a_downgrade()
    {
        foreach (var alarm in new[] { AlarmType.Nospace, AlarmType.Corrupt })
            _store.Do<AlarmResponse>(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = alarm });
        _store.Do<DowngradeResponse>(Enable());
        Assert.Equal(StoreError.CorruptCluster, _store.GetError(new PutRequest { Key = Bytes("a") }));
    }

    private static DowngradeRequest Enable() => new() { Action = DowngradeAction.Enable, Version = "3.4.0" };

    private static DowngradeRequest Cancel() => new() { Action = DowngradeAction.Cancel };

    private static DowngradeInfo Info(KeyValueStore store)
    {
        using var view = store.OpenView();
        return view.Downgrade;
    }
}
