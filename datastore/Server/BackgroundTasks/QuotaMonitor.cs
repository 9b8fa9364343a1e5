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
/// Deleting keys temporarily grows the store (see <see cref="ConcurrentStore.DeletedBytes"/>). If recent deletes explain the excess, the
/// monitor defragments the store first. Otherwise, revoking one large lease would stop all puts.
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
    /// The maximum number of defragmentations before the alarm is raised. A large revocation can span several of them. Without a limit, a
    /// client that keeps deleting keys could postpone the alarm forever.
    /// </summary>
    public const int AttemptsMax = 3;

    /// <summary>How long the store must stay within its quota before the count of attempts is reset.</summary>
    public static readonly TimeSpan ResetInterval = TimeSpan.FromMinutes(5);

    public static readonly TimeSpan InitialRetryDelay = TimeSpan.FromSeconds(30);

    /// <summary>
    /// An excess of up to this multiple of the recently deleted bytes is attributed to deletes. The margin allows for concurrent puts.
    /// </summary>
    private const int RecentDeleteFactor = 2;

    /// <summary>The value of <see cref="ConcurrentStore.DeletedBytes"/> after which deletes count as recent.</summary>
    private long _recentFrom;

    /// <summary>The value of <see cref="ConcurrentStore.DeletedBytes"/> at the previous check.</summary>
    private long _previousDeleted;

    /// <summary>The latest attempt to reclaim the space of compacted revisions.</summary>
    private (long Revision, long Timestamp, TimeSpan RetryDelay) _lastReclaim;

    private int _attempts;
    private long _exceededAt;
    private (Task<bool> Task, long DeletedBytes)? _defragmentation;

    /// <summary>
    /// The value of <see cref="ConcurrentStore.DeletedBytes"/> when the latest defragmentation started, or null if it was incomplete.
    /// </summary>
    private long? _reclaimedDeletes;

    public async Task CheckAsync()
    {
        if (_defragmentation is { Task.IsCompleted: true } completed)
        {
            (_defragmentation, _recentFrom) = (null, Math.Max(_recentFrom, completed.DeletedBytes));
            _reclaimedDeletes = await completed.Task ? completed.DeletedBytes : null;
        }

        var (alarmedMembers, compactedRevision) = ReadAlarms();
        if (alarmedMembers.Count == 0)
        {
            _lastReclaim = default;
        }
        else if (compactedRevision > 0 && _defragmentation is null)
        {
            ReclaimCompactedSpace(compactedRevision);
        }

        // Measure the size after reading the alarms. Otherwise, a size measured before a defragmentation could re-raise an alarm that an
        // administrator has just disarmed.
        if (!alarmedMembers.Contains(member))
        {
            await CheckSizeAsync(getSizeBytes());
        }
    }

    /// <summary>
    /// Defragments after each compaction. Retries with exponential backoff if an open view, such as a backup's, has retained the old data,
    /// or if more keys have been deleted.
    /// </summary>
    private void ReclaimCompactedSpace(long compactedRevision)
    {
        var isRetry = compactedRevision == _lastReclaim.Revision;
        var canReclaimMore = _reclaimedDeletes != store.DeletedBytes;
        if (!isRetry || (canReclaimMore && time.GetElapsedTime(_lastReclaim.Timestamp) >= _lastReclaim.RetryDelay))
        {
            _lastReclaim = (compactedRevision, time.GetTimestamp(), isRetry ? 2 * _lastReclaim.RetryDelay : InitialRetryDelay);
            StartDefragmentation();
        }
    }

    private async Task CheckSizeAsync(long bytes)
    {
        var deleted = store.DeletedBytes;
        (var previousDeleted, _previousDeleted) = (_previousDeleted, deleted);
        if (bytes <= quotaBytes)
        {
            // The size can be as old as the previous check, so it may not include the deletes since then.
            _recentFrom = Math.Max(_recentFrom, previousDeleted);
            _attempts = time.GetElapsedTime(_exceededAt) >= ResetInterval ? 0 : _attempts;
            return;
        }

        _exceededAt = time.GetTimestamp();
        var isCausedByDeletes = bytes - quotaBytes <= Math.Min(quotaBytes, RecentDeleteFactor * (deleted - _recentFrom));
        if (isCausedByDeletes && _defragmentation is not null)
        {
            return;
        }

        if (isCausedByDeletes && _attempts < AttemptsMax)
        {
            _attempts++;
            StartDefragmentation();
            return;
        }

        logger.QuotaExceeded(bytes, quotaBytes);
        await propose(new Command
        {
            Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = AlarmType.Nospace },
        });
    }

    private void StartDefragmentation()
    {
        logger.Defragmenting(quotaBytes);
        var deleted = store.DeletedBytes;
        (_defragmentation, _reclaimedDeletes) = ((defragment(), deleted), null);
    }

    private (List<ulong> AlarmedMembers, long CompactedRevision) ReadAlarms()
    {
        using var view = store.OpenView();
        return ([.. view.Alarms(AlarmType.Nospace).Select(static alarm => alarm.MemberID)], view.CompactedRevision);
    }
}
