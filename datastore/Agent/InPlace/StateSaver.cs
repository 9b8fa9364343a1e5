// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Archiving;
using Raft.Agent.Backups;
using Raft.Agent.Layout;
using Raft.Agent.Restoring;
using Raft.AgentApi;

namespace Raft.Agent.InPlace;

/// <summary>
/// Runs a <see cref="SaveTask"/>. If an intact archive continues a verified backup, only the last entries are missing, so the pause does
/// not depend on the size of the store. Otherwise, it takes a full backup.
/// </summary>
internal sealed class StateSaver(
    SaveTask task, BackupRepository repository, BackupSafeguards safeguards, Action<AgentStatus> report, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The wait for the pause outlasts a restart of the operator.</summary>
    private static readonly TimeSpan PauseTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan UploadDelay = TimeSpan.FromMilliseconds(300);

    public async Task<SavedState> RunAsync(CancellationToken stop)
    {
        using var cluster = new ReplacedCluster(task.Members, task.Cluster, time, logger, stop);
        await new BackupFolder(repository, task.Target).ReadManifestAsync(stop);
        await StoreProbe.CheckAccessAsync(repository, task.Cluster.Namespace, stop);
        await cluster.ReadPositionAsync();
        var folder = await cluster.FindFolderAsync(repository);
        var history = await StoredHistory.ReadAsync(repository, folder, stop);
        var start = await FindIntactStartAsync(history, stop);

        report(new() { AwaitsPause = true });
        await AwaitPauseAsync(cluster, stop);
        report(new());

        var last = (await cluster.ReadPositionAsync()).Applied.LogIndex;
        var access = await SavedAccess.WriteAsync(repository, folder, await cluster.ReadAccessAsync(), stop);
        if (start is not null && await TryArchiveAsync(history, start, last, stop))
            return new(start.Location, (long)last, access);

        var location = new BackupLocation(folder, $"{time.GetUtcNow():yyyyMMdd-HHmmss}-before-restore");
        var backup = await new FullBackup(new(task.Store, location, task.Members), repository, time, logger).RunAsync(stop);
        return new(location, backup.LogIndex, access);
    }

    /// <summary>Returns the newest verified backup from which the whole archive can be read, or null.</summary>
    private async Task<StoredBackup?> FindIntactStartAsync(StoredHistory history, CancellationToken stop)
    {
        var chain = history.Archive.Newest;
        var bases = chain?.SelectBases(history.Catalog.Backups);
        var start = bases?.FirstOrDefault(static backup => backup.Integrity == BackupIntegrity.Verified);
        if (start is null)
            return null;

        try
        {
            await ChainReader.ReadAfter(repository, safeguards, start, chain, chain!.Last, stop).CountAsync(stop);
            return start;
        }
        catch (AgentException error) when (error.IsUnreadableObject())
        {
            logger.LogWarning("The archive cannot hold the last state: {Error}", error.Message);
            return null;
        }
    }

    private async Task AwaitPauseAsync(ReplacedCluster cluster, CancellationToken stop)
    {
        var started = time.GetTimestamp();
        while (await cluster.ReadPauseAsync() != task.Pause)
        {
            if (time.GetElapsedTime(started) > PauseTimeout)
                throw new AgentException(AgentFailureReason.MemberUnavailable, "The operator has not paused the writes.");

            await Task.Delay(PollInterval, time, stop);
        }
    }

    /// <summary>Runs an archiver of its own, because that of the schedule may be stopped, or collect entries for long.</summary>
    private async Task<bool> TryArchiveAsync(StoredHistory history, StoredBackup start, ulong last, CancellationToken stop)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = new ArchiveTask(task.Store, history.Folder, task.Members, UploadDelay, history.Archive.Newest!.Head?.Schedule);
        using var archiverStop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var archiving = new LogArchiver(work, repository, Observe, time, logger).RunAsync(archiverStop.Token);
        await Task.WhenAny(ended.Task, archiving);
        await archiverStop.CancelAsync();
        await archiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Only a listing of the store shows that a restore will find the entries.
        var archive = await LogArchive.ReadAsync(repository, history.Folder, stop);
        var chain = archive.FindChain(start.Manifest.LogIndex, history.Catalog.Backups);
        return chain?.GetReach(start.Manifest.LogIndex) >= last;

        void Observe(AgentStatus status)
        {
            var isComplete = status.Archive is { State: ArchiverState.Archiving } progress && progress.Index >= (long)last;
            if (isComplete || status is { Failure: not null } or { Archive.State: ArchiverState.Gap or ArchiverState.AwaitingBackup })
                ended.TrySetResult();
        }
    }
}
