// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>
/// Raises the NOSPACE alarm if this member's store exceeds its quota. The cluster then rejects writes that add data, as in etcd.
/// </summary>
/// <param name="member">The ID of this member.</param>
/// <param name="quotaBytes">Maximum size of the store in bytes.</param>
/// <param name="store">The store, which contains the active alarms.</param>
/// <param name="getSizeBytes">Returns the size of the store on disk in bytes.</param>
/// <param name="propose">Proposes a command.</param>
internal sealed class QuotaMonitor(
    ulong member, long quotaBytes, ConcurrentStore store, Func<long> getSizeBytes, Func<Command, Task> propose, ILogger logger)
{
    public async Task CheckAsync()
    {
        if (HasAlarm())
        {
            return;
        }

        // Measure the size after reading the alarms. Otherwise, a size measured before a defragmentation could re-raise an alarm that an
        // administrator has just disarmed.
        var bytes = getSizeBytes();
        if (bytes > quotaBytes)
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
