// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Backups;

/// <summary>Runs a <see cref="BackupTask"/> that leaves the choice of the folder to the agent.</summary>
internal static class HistoryBackup
{
    public static async Task<BackupResult> RunAsync(
        BackupTask task, BackupRepository repository, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        // An earlier attempt may have succeeded, and the cluster may be gone by now.
        foreach (var folder in await StoreInventory.ListFoldersAsync(repository, task.Backup.Cluster, stop))
        {
            var earlier = new BackupFolder(repository, task.Backup with { Cluster = folder });
            if (await earlier.FindManifestAsync(stop) is { } manifest)
                return earlier.Describe(manifest);
        }

        var own = await HistoryFolder.FindAsync(repository, task.Members, task.Backup.Cluster, logger, stop);
        var rival = await StoreInventory.FindRivalAsync(repository, own, stop);
        var placed = task with { Backup = task.Backup with { Cluster = own } };
        var result = await new FullBackup(placed, repository, time, logger).RunAsync(stop);
        return result with { Rival = rival };
    }
}
