// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>
/// Raises the NOSPACE alarm if this member's store exceeds its quota. The cluster then rejects writes that add data, as in etcd.
/// </summary>
/// <remarks>
/// <para>
/// Deletes and history compactions temporarily grow the store (see <see cref="GrowthCounters.DeleteBytes"/>). If they account for the
/// excess, the monitor defragments the store instead of raising the alarm, and puts can still use the space that was free before.
/// Otherwise, revoking one large lease would stop all puts.
/// </para>
/// <para>
/// While the alarm is active, the monitor also defragments the store after each history compaction. RocksDB reclaims space only as a side
/// effect of writes, and the alarm rejects most of them.
/// </para>
/// </remarks>
/// <param name="member">The ID of this member.</param>
/// <param name="quotaBytes">Maximum size of the store in bytes.</param>
/// <param name="store">The store, which contains the active alarms.</param>
/// <param name="getSizeBytes">Returns the size of the store on disk in bytes.</param>
/// <param name="defragment">
/// Waits for the history compaction, and reclaims the space of obsolete entries. Returns false if an open view may have retained some.
/// </param>
/// <param name="propose">Proposes a command.</param>
internal sealed class QuotaMonitor(
    ulong member, long quotaBytes, ConcurrentStore store, Func<long> getSizeBytes, Func<Task<bool>> defragment,
    Func<Command, Task> propose, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// The minimum time between defragmentations if puts have used up the free space. Without it, a workload that does not fit into the
    /// quota would cause continuous defragmentation instead of an alarm.
    /// </summary>
    public static readonly TimeSpan FullStoreInterval = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan InitialRetryDelay = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Defragmentation is postponed while deletes add more than this many bytes between two checks, because it would have to be repeated.
    /// It is no longer postponed once the store has reached one and a half times its quota.
    /// </summary>
    private const long BulkDeleteBytes = 1 << 20;

    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(16);

    /// <summary>An upper estimate of the size that the store would have without the growth caused by deletes, in bytes.</summary>
    private long _sizeWithoutDeletes = long.MaxValue / 2;

    /// <summary>The growth counters at the previous check.</summary>
    private (long PutBytes, long DeleteBytes) _previous;

    /// <summary>The part of <see cref="GrowthCounters.DeleteBytes"/> that another defragmentation would not reclaim.</summary>
    private long _settledDeleteBytes;

    /// <summary>The running defragmentation, and the value of <see cref="GrowthCounters.DeleteBytes"/> when it started.</summary>
    private (Task<bool> Task, long DeleteBytes)? _defragmentation;

    /// <summary>When the latest defragmentation ended, or null if none has run.</summary>
    private long? _defragmentedAt;

    /// <summary>The delay before the next defragmentation. It is zero if the latest one succeeded and no view retained any space.</summary>
    private TimeSpan _retryDelay;

    /// <summary>The compacted revision of the latest defragmentation during the current alarm.</summary>
    private long _reclaimedRevision;

    private TimeSpan SinceDefragmentation => _defragmentedAt is { } timestamp ? time.GetElapsedTime(timestamp) : TimeSpan.MaxValue;

    public async Task CheckAsync()
    {
        if (_defragmentation is { Task.IsCompleted: true } completed)
        {
            // After a failure, earlier deletes no longer postpone the alarm, because the disk may be full.
            var isIncomplete = completed.Task is { IsCompletedSuccessfully: true, Result: false };
            (_defragmentation, _defragmentedAt) = (null, time.GetTimestamp());
            _settledDeleteBytes = isIncomplete ? _settledDeleteBytes : completed.DeleteBytes;
            _retryDelay = isIncomplete || completed.Task.IsFaulted ? Increase(_retryDelay) : TimeSpan.Zero;
            await completed.Task;
        }

        var (alarmedMembers, compactedRevision) = ReadAlarms();
        if (alarmedMembers.Count == 0)
        {
            _reclaimedRevision = 0;
        }
        else if (compactedRevision > 0 && _defragmentation is null)
        {
            ReclaimCompactedSpace(compactedRevision);
        }

        // Measure the size after reading the alarms. Otherwise, a size measured before a defragmentation could re-raise an alarm that an
        // administrator has just disarmed.
        var bytes = getSizeBytes();
        var isBulkDeleting = UpdateGrowth(bytes);
        if (bytes > quotaBytes && !alarmedMembers.Contains(member) && !TryAvoidAlarm(bytes - quotaBytes, isBulkDeleting))
        {
            logger.QuotaExceeded(bytes, quotaBytes);
            await propose(new Command
            {
                Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = AlarmType.Nospace },
            });
        }
    }

    private static TimeSpan Increase(TimeSpan delay) =>
        TimeSpan.FromTicks(Math.Clamp(2 * delay.Ticks, InitialRetryDelay.Ticks, RetryDelayMax.Ticks));

    /// <summary>
    /// Defragments after each compaction. Repeats the defragmentation if an open view, such as a backup's, has retained the old data, or if
    /// more keys have been deleted.
    /// </summary>
    private void ReclaimCompactedSpace(long compactedRevision)
    {
        var canReclaimMore = _retryDelay > TimeSpan.Zero || _settledDeleteBytes != store.Growth.DeleteBytes;
        var isRetryDue = canReclaimMore && SinceDefragmentation >= _retryDelay && SinceDefragmentation >= InitialRetryDelay;
        if (compactedRevision != _reclaimedRevision || isRetryDue)
        {
            _reclaimedRevision = compactedRevision;
            StartDefragmentation();
        }
    }

    /// <summary>Accounts for the writes since the previous check. Returns whether a bulk delete is in progress.</summary>
    private bool UpdateGrowth(long bytes)
    {
        (var previous, _previous) = (_previous, (store.Growth.PutBytes, store.Growth.DeleteBytes));
        _sizeWithoutDeletes = Math.Min(bytes, _sizeWithoutDeletes + _previous.PutBytes - previous.PutBytes);
        return _previous.DeleteBytes - previous.DeleteBytes > BulkDeleteBytes;
    }

    /// <summary>Returns whether a defragmentation may still remove the excess, and starts it if it is due.</summary>
    private bool TryAvoidAlarm(long excessBytes, bool isBulkDeleting)
    {
        // To protect the disk, always raise the alarm if the store exceeds twice its quota.
        if (excessBytes > Math.Min(quotaBytes, store.Growth.DeleteBytes - _settledDeleteBytes))
        {
            return false;
        }

        if (_defragmentation is not null)
        {
            return true;
        }

        var hasFreeSpace = _sizeWithoutDeletes <= quotaBytes;
        var canWait = isBulkDeleting && excessBytes < quotaBytes / 2;
        var isDue = hasFreeSpace ? !canWait && SinceDefragmentation >= _retryDelay : SinceDefragmentation >= FullStoreInterval;
        if (isDue)
        {
            StartDefragmentation();
        }

        return hasFreeSpace || isDue;
    }

    private void StartDefragmentation()
    {
        var deleteBytes = store.Growth.DeleteBytes;
        _defragmentation = (defragment(), deleteBytes);
    }

    private (List<ulong> AlarmedMembers, long CompactedRevision) ReadAlarms()
    {
        using var view = store.OpenView();
        return ([.. view.Alarms(AlarmType.Nospace).Select(static alarm => alarm.MemberID)], view.CompactedRevision);
    }
}
