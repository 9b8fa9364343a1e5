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
    private const long QuotaBytes = 10_000_000;
    private const int ValueBytes = 100_000;
    private const int FreeBytes = 500_000;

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
        await FillAsync(keys: 1);
        await ExceedQuotaByDeletingAsync(key: 0);
        await _monitor.CheckAsync();
        Assert.Empty(_alarms);

        _sizeBytes = bytesAfterDefragmentation;
        Assert.Single(_defragmentations).SetResult(true);
        await _monitor.CheckAsync();
        Assert.Equal(alarms, _alarms.Count);
    }

    [Fact]
    public async Task Deletes_that_span_many_defragmentations_do_not_raise_the_alarm()
    {
        await FillAsync(keys: 10);
        for (var key = 0; key < 10; key++)
        {
            await ExceedQuotaByDeletingAsync(key);
            _defragmentations[key].SetResult(true);
        }

        Assert.Empty(_alarms);
    }

    [Fact]
    public async Task Defragments_only_after_a_bulk_delete_has_ended()
    {
        await FillAsync(keys: 20);
        Apply(new() { DeleteRange = new() { Key = GetKey(0), RangeEnd = GetKey(20) } });
        _sizeBytes = QuotaBytes + 1;
        await _monitor.CheckAsync();
        Assert.Empty(_defragmentations);

        await _monitor.CheckAsync();
        Assert.Single(_defragmentations);
        Assert.Empty(_alarms);
    }

    [Fact]
    public async Task Defragments_if_the_store_grows_some_time_after_a_delete()
    {
        // Flushing a write buffer adds index blocks.
        await FillAsync(keys: 1);
        Apply(new() { DeleteRange = new() { Key = GetKey(0) } });
        await _monitor.CheckAsync();
        await _monitor.CheckAsync();
        _sizeBytes = QuotaBytes + 1;
        await _monitor.CheckAsync();

        Assert.Single(_defragmentations);
        Assert.Empty(_alarms);
    }

    [Fact]
    public async Task Defragments_if_the_tombstones_of_a_compaction_have_grown_the_store()
    {
        await FillAsync(keys: 1);
        await ExceedQuotaByDeletingAsync(key: 0);
        _defragmentations[0].SetResult(true);
        Apply(new() { Compact = new() { Revision = _store.Revision } });
        var transaction = _store.Begin();
        transaction.CompactStep(int.MaxValue);
        _store.Commit(transaction);
        _sizeBytes = QuotaBytes + 1;
        await _monitor.CheckAsync();

        Assert.Equal(2, _defragmentations.Count);
        Assert.Empty(_alarms);
    }

    [Fact]
    public async Task Retries_with_exponential_backoff_while_an_open_view_retains_deleted_data()
    {
        await FillAsync(keys: 1);
        await ExceedQuotaByDeletingAsync(key: 0);
        for (var second = 0; second < 3600; second++)
        {
            _defragmentations[^1].TrySetResult(false);
            _time.Advance(TimeSpan.FromSeconds(1));
            await _monitor.CheckAsync();
        }

        Assert.Equal(8, _defragmentations.Count); // after 0, 0.5, 1.5, 3.5, 7.5, 15.5, 31.5 and 47.5 minutes
        Assert.Empty(_alarms);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deletes_do_not_prevent_the_alarm_once_puts_have_used_up_the_free_space(bool isDefragmentationComplete)
    {
        await FillAsync(keys: 1);
        await ExceedQuotaByDeletingAsync(key: 0);
        for (var puts = 1; puts <= FreeBytes / ValueBytes; puts++)
        {
            Assert.Empty(_alarms);
            _defragmentations[^1].TrySetResult(isDefragmentationComplete);
            Put(key: 0);
            await ExceedQuotaByDeletingAsync(key: 0);
        }

        Assert.Single(_alarms);
    }

    [Fact]
    public async Task Occasional_deletes_from_a_full_store_do_not_raise_the_alarm()
    {
        for (var round = 0; round < 3; round++)
        {
            await _monitor.CheckAsync();
            _time.Advance(QuotaMonitor.FullStoreInterval);
            Put(key: 0);
            await ExceedQuotaByDeletingAsync(key: 0);
            _sizeBytes = QuotaBytes;
            _defragmentations[round].SetResult(true);
        }

        Assert.Empty(_alarms);
    }

    [Fact]
    public async Task Raises_the_alarm_if_deletes_grow_the_store_to_more_than_twice_its_quota()
    {
        await FillAsync(keys: 200);
        Apply(new() { DeleteRange = new() { Key = GetKey(0), RangeEnd = GetKey(200) } });
        _sizeBytes = 2 * QuotaBytes;
        await _monitor.CheckAsync();
        Assert.Single(_defragmentations);
        Assert.Empty(_alarms);

        _sizeBytes++;
        await _monitor.CheckAsync();
        Assert.Single(_alarms);
    }

    [Fact]
    public async Task Raises_the_alarm_if_the_defragmentation_fails()
    {
        await FillAsync(keys: 1);
        await ExceedQuotaByDeletingAsync(key: 0);
        _defragmentations[0].SetException(new IOException("The disk is full."));
        await Assert.ThrowsAsync<IOException>(_monitor.CheckAsync);
        await _monitor.CheckAsync();
        Assert.Single(_alarms);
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
            await _monitor.CheckAsync();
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

    private static ByteString GetKey(int key) => ByteString.CopyFromUtf8($"{key:D3}");

    /// <summary>Writes keys, and leaves <see cref="FreeBytes"/> of the quota unused.</summary>
    private Task FillAsync(int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            Put(key);
        }

        _sizeBytes = QuotaBytes - FreeBytes;
        return _monitor.CheckAsync();
    }

    private void Put(int key) => Apply(new() { Put = new() { Key = GetKey(key), Value = ByteString.CopyFrom(new byte[ValueBytes]) } });

    private Task ExceedQuotaByDeletingAsync(int key)
    {
        Apply(new() { DeleteRange = new() { Key = GetKey(key) } });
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
