// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.BackgroundTasks;

/// <summary>Reports the volume's free space to the node. The event loop cannot ask, because a sick disk may not respond.</summary>
internal sealed class VolumeMonitor(Node.Node node, StoreRewrites rewrites, long reserveBytes, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private long? _warnedAt;

    public void Check()
    {
        var room = rewrites.Fit();
        node.ReportRoom(room);
        if (room <= 0 && (_warnedAt is not { } last || time.GetElapsedTime(last) >= WarningInterval))
        {
            _warnedAt = time.GetTimestamp();
            logger.VolumeFull(reserveBytes);
        }
    }
}
