// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Ordered;

namespace Raft.Server.BackgroundTasks;

/// <summary>Reports the state of the volume to the node. The event loop cannot ask, because a sick disk may not respond.</summary>
internal sealed class VolumeMonitor(Node.Node node, RocksStore store, StoreRewrites rewrites, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private long? _warnedAt;
    private long? _fileBytes;

    public void Check()
    {
        var space = rewrites.Fit();
        node.ReportSpace(space);
        if (store.StalledFileBytes is { } bytes && bytes != _fileBytes)
        {
            _fileBytes = bytes;
            node.ReportStoreProgress();
        }

        if (space.RoomBytes <= 0 && (_warnedAt is not { } last || time.GetElapsedTime(last) >= WarningInterval))
        {
            _warnedAt = time.GetTimestamp();
            logger.VolumeFull(store.Volume.ReserveBytes);
        }
    }
}
