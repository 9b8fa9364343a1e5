// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.AlarmRequest.Types;

namespace Raft.KeyValue.Tests;

public sealed class AlarmTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void The_NOSPACE_alarm_rejects_puts_but_not_deletes()
    {
        _store.Put("a", "1");
        Alarm(AlarmAction.Activate, AlarmType.Nospace, 7);

        var put = new PutRequest { Key = Bytes("a"), Value = Bytes("2") };
        var nested = new TxnRequest { Success = { new RequestOp { RequestPut = put } } };
        Assert.Equal(StoreError.NoSpace, _store.GetError(put));
        Assert.Equal(StoreError.NoSpace, _store.GetError(new TxnRequest { Failure = { new RequestOp { RequestTxn = nested } } }));
        Assert.Equal(1, _store.Delete("a").Deleted);
        _store.Compact(3);
    }

    [Fact]
    public void The_CORRUPT_alarm_rejects_writes_but_not_reads()
    {
        _store.Put("a", "1");
        Alarm(AlarmAction.Activate, AlarmType.Corrupt, 7);
        Assert.Equal(StoreError.CorruptCluster, _store.GetError(new PutRequest { Key = Bytes("a") }));
        Assert.Equal(StoreError.CorruptCluster, _store.GetError(new DeleteRangeRequest { Key = Bytes("a") }));
        Assert.Equal(StoreError.CorruptCluster, _store.GetError(new TxnRequest()));
        Assert.Equal(StoreError.CorruptCluster, _store.GetError(new CompactionRequest { Revision = 2 }));
        Assert.Equal("1", _store.Get("a"));
    }

    [Fact]
    public void Ignores_unknown_alarm_types_and_actions()
    {
        Alarm(AlarmAction.Activate, (AlarmType)258, 7);
        Assert.Equal(2, _store.Put("a", "1").Header.Revision);
        Alarm(AlarmAction.Activate, AlarmType.Nospace, 7);
        Alarm((AlarmAction)9, AlarmType.Nospace, 7);
        Assert.Equal(StoreError.NoSpace, _store.GetError(new PutRequest { Key = Bytes("a") }));
    }

    [Fact]
    public void An_alarm_remains_active_until_it_is_disarmed_for_every_member_that_raised_it()
    {
        Alarm(AlarmAction.Activate, AlarmType.Nospace, 7);
        Alarm(AlarmAction.Activate, AlarmType.Nospace, 9);
        Alarm(AlarmAction.Activate, AlarmType.Corrupt, 9);
        Alarm(AlarmAction.Deactivate, AlarmType.Corrupt, 9);
        Alarm(AlarmAction.Deactivate, AlarmType.Nospace, 7);
        Assert.Equal(StoreError.NoSpace, _store.GetError(new PutRequest { Key = Bytes("a") }));
        Alarm(AlarmAction.Deactivate, AlarmType.Nospace, 9);
        _store.Put("a", "1");
    }

    [Fact]
    public void Alarms_survive_a_restart_and_are_sorted_by_type_and_member()
    {
        Alarm(AlarmAction.Activate, AlarmType.Corrupt, 3);
        Alarm(AlarmAction.Activate, AlarmType.Nospace, 9);
        Alarm(AlarmAction.Activate, AlarmType.Nospace, ulong.MaxValue);

        using var view = new KeyValueStore(_store.Disk.Clone()).OpenView();
        Assert.Equal([9, ulong.MaxValue, 3], view.Alarms().Select(alarm => alarm.MemberID));
        Assert.Equal([3], view.Alarms(AlarmType.Corrupt).Select(alarm => alarm.MemberID));
        Assert.Equal(view.Alarms(), Alarm(AlarmAction.Get, AlarmType.None, 0).Alarms);
    }

    private AlarmResponse Alarm(AlarmAction action, AlarmType type, ulong member) =>
        _store.Do<AlarmResponse>(new AlarmRequest { Action = action, Alarm = type, MemberID = member });
}
