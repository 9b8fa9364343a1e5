// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>
/// Raises the NOSPACE alarm if this member's store exceeds its quota. The cluster then rejects writes that add data, as in etcd.
/// </summary>
/// <remarks>
/// Deleting keys temporarily grows the store (see <see cref="ConcurrentStore.DeletedBytes"/>). If recent deletes explain the excess, the
/// monitor defragments the store first. Otherwise, revoking one large lease would stop all puts.
/// </remarks>
/// <param name="member">The ID of this member.</param>
/// <param name="quotaBytes">Maximum size of the store in bytes.</param>
/// <param name="store">The store, which contains the active alarms.</param>
/// <param name="getSizeBytes">Returns the size of the store on disk in bytes.</param>
/// <param name="defragment">Reclaims the space of obsolete entries.</param>
/// <param name="propose">Proposes a command.</param>
internal sealed class QuotaMonitor(
    ulong member, long quotaBytes, ConcurrentStore store, Func<long> getSizeBytes, Func<Task> defragment, Func<Command, Task> propose,
    ILogger logger)
{
    /// <summary>Allows for other clients' puts during the defragmentation.</summary>
    private const int RecentDeleteFactor = 2;

    /// <summary>The value of <see cref="ConcurrentStore.DeletedBytes"/> after which deletes count as recent.</summary>
    private long _recentFrom;

    /// <summary>The value of <see cref="ConcurrentStore.DeletedBytes"/> at the previous check.</summary>
    private long _previousDeleted;

    private (Task Task, long DeletedBytes)? _defragmentation;

    public async Task CheckAsync()
    {
        if (_defragmentation is { Task.IsCompleted: true } completed)
        {
            (_defragmentation, _recentFrom) = (null, Math.Max(_recentFrom, completed.DeletedBytes));
            await completed.Task;
        }

        if (HasAlarm())
        {
            return;
        }

        // Measure the size after reading the alarms. Otherwise, a size measured before a defragmentation could re-raise an alarm that an
        // administrator has just disarmed.
        var bytes = getSizeBytes();
        var deleted = store.DeletedBytes;
        (var previousDeleted, _previousDeleted) = (_previousDeleted, deleted);
        if (bytes <= quotaBytes)
        {
            // The size can be as old as the previous check, so it may not include the deletes since then.
            _recentFrom = Math.Max(_recentFrom, previousDeleted);
        }
        else if (bytes - quotaBytes <= Math.Min(quotaBytes, RecentDeleteFactor * (deleted - _recentFrom)))
        {
            _defragmentation ??= (defragment(), deleted);
        }
        else
        {
            logger.QuotaExceeded(bytes, quotaBytes);
            await propose(new Command
            {
                Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = AlarmType.Nospace },
            });
        }
    }

    private bool HasAlarm()
    {
        using var view = store.OpenView();
        return view.Alarms(AlarmType.Nospace).Any(alarm => alarm.MemberID == member);
    }
}
