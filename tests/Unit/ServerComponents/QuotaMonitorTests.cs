// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Raft.InMemory;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.BackgroundTasks;
using Raft.Serving;
using AlarmAction = Raft.Protocol.Etcd.AlarmRequest.Types.AlarmAction;

namespace Raft.ServerComponents.Tests;

public sealed class QuotaMonitorTests : IDisposable
{
    private const ulong Self = 7;
    private const long QuotaBytes = 10_000;
    private const int ValueBytes = 8_000;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());
    private readonly List<AlarmRequest> _alarms = [];
    private readonly List<TaskCompletionSource<bool>> _defragmentations = [];
    private readonly QuotaMonitor _monitor;
    private long _sizeBytes = QuotaBytes;

    public QuotaMonitorTests() =>
        _monitor = new(Self, QuotaBytes, _store, () => _sizeBytes, DefragmentAsync, ProposeAsync, _time, new EventLog());

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Raises_the_NOSPACE_alarm_once_when_the_store_exceeds_its_quota()
    {
        await _monitor.CheckAsync();
        Assert.Empty(_alarms);
        _sizeBytes++;
        await _monitor.CheckAsync();
        await _monitor.CheckAsync();

        var alarm = Assert.Single(_alarms);
        Assert.Equal((Self, AlarmType.Nospace), (alarm.MemberID, alarm.Alarm));
        Assert.Empty(_defragmentations);
    }

    [Theory]
    [InlineData(QuotaBytes, 0)]
    [InlineData(QuotaBytes + 1, 1)]
    public async Task Defragments_before_raising_the_alarm_if_a_delete_has_grown_the_store(long bytesAfterDefragmentation, int alarms)
    {
        await ExceedQuotaByDeletingAsync();
        await _monitor.CheckAsync();
        Assert.Empty(_alarms);

        _sizeBytes = bytesAfterDefragmentation;
        Assert.Single(_defragmentations).SetResult(true);
        await _monitor.CheckAsync();
        Assert.Equal(alarms, _alarms.Count);
    }

    [Fact]
    public async Task Continuous_deletes_do_not_postpone_the_alarm_forever()
    {
        for (var attempt = 0; attempt < QuotaMonitor.AttemptsMax; attempt++)
        {
            await ExceedQuotaByDeletingAsync();
            _defragmentations[attempt].SetResult(true);
        }

        Assert.Empty(_alarms);
        await ExceedQuotaByDeletingAsync();
        Assert.Single(_alarms);
    }

    [Fact]
    public async Task Occasional_deletes_never_raise_the_alarm()
    {
        for (var attempt = 0; attempt <= QuotaMonitor.AttemptsMax; attempt++)
        {
            await ExceedQuotaByDeletingAsync();
            _sizeBytes = QuotaBytes;
            _defragmentations[attempt].SetResult(true);
            _time.Advance(QuotaMonitor.ResetInterval);
            await _monitor.CheckAsync();
        }

        Assert.Empty(_alarms);
    }

    [Theory]
    [InlineData(Self)]
    [InlineData(Self + 1)]
    public async Task Defragments_after_each_compaction_while_an_alarm_is_active(ulong alarmedMember)
    {
        Apply(new() { Put = new() { Key = Key } });
        Apply(new() { Compact = new() { Revision = _store.Revision } });
        await _monitor.CheckAsync();
        Assert.Empty(_defragmentations);

        Apply(new()
        {
            Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = alarmedMember },
        });
        await _monitor.CheckAsync();
        Assert.Single(_defragmentations).SetResult(true);
        await _monitor.CheckAsync();
        Assert.Single(_defragmentations);

        Apply(new() { DeleteRange = new() { Key = Key } });
        Apply(new() { Compact = new() { Revision = _store.Revision } });
        await _monitor.CheckAsync();
        Assert.Equal(2, _defragmentations.Count);
    }

    [Fact]
    public async Task Retries_the_defragmentation_with_exponential_backoff_until_it_has_reclaimed_all_space()
    {
        Apply(new() { Put = new() { Key = Key } });
        Apply(new() { Compact = new() { Revision = _store.Revision } });
        _sizeBytes++;
        await _monitor.CheckAsync();

        foreach (var expected in (int[])[1, 2, 2, 3, 3, 3, 3, 4])
        {
            await _monitor.CheckAsync();
            Assert.Equal(expected, _defragmentations.Count);
            _defragmentations[^1].TrySetResult(expected == 4);
            _time.Advance(QuotaMonitor.InitialRetryDelay);
        }

        _time.Advance(TimeSpan.FromHours(1));
        await _monitor.CheckAsync();
        Assert.Equal(4, _defragmentations.Count);

        Apply(new() { DeleteRange = new() { Key = Key } });
        await _monitor.CheckAsync();
        Assert.Equal(5, _defragmentations.Count);
    }

    [Fact]
    public async Task Defragments_again_for_a_new_alarm_at_the_same_compacted_revision()
    {
        Apply(new() { Put = new() { Key = Key } });
        Apply(new() { Compact = new() { Revision = _store.Revision } });

        for (var alarms = 1; alarms <= 2; alarms++)
        {
            foreach (var action in (AlarmAction[])[AlarmAction.Activate, AlarmAction.Deactivate])
            {
                Apply(new() { Alarm = new() { Action = action, Alarm = AlarmType.Nospace, MemberID = 7 } });
                await _monitor.CheckAsync();
                Assert.Equal(alarms, _defragmentations.Count);
                _defragmentations[^1].TrySetResult(true);
            }
        }
    }

    private Task ExceedQuotaByDeletingAsync()
    {
        Apply(new() { Put = new() { Key = Key, Value = ByteString.CopyFrom(new byte[ValueBytes]) } });
        Apply(new() { DeleteRange = new() { Key = Key } });
        _sizeBytes = QuotaBytes + ValueBytes;
        return _monitor.CheckAsync();
    }

    private Task<bool> DefragmentAsync()
    {
        _defragmentations.Add(new());
        return _defragmentations[^1].Task;
    }

    private Task ProposeAsync(Command command)
    {
        _alarms.Add(command.Alarm);
        Apply(command);
        return Task.CompletedTask;
    }

    private void Apply(Command command)
    {
        var transaction = _store.Begin();
        Assert.Null(transaction.Apply(command).Error);
        _store.Commit(transaction);
    }
}
