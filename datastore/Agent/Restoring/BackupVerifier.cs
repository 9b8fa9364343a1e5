// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.Backup;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Restores a backup with the same code as a member, but into a store that accepts no connections.</summary>
internal sealed class BackupVerifier(
    VerifyTask task, BackupRepository repository, BackupSafeguards safeguards, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ArchiveTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ArchivePollInterval = TimeSpan.FromSeconds(2);

    private readonly BackupFolder _folder = new(repository, task.Backup);

    public async Task<VerifyResult> RunAsync(CancellationToken cancellationToken)
    {
        var manifest = await _folder.ReadManifestAsync(cancellationToken);
        var live = await TryHashLiveStateAsync(cancellationToken);
        var chain = await FindChainAsync(manifest, live?.Applied.LogIndex ?? 0, cancellationToken);
        var directory = Directory.CreateDirectory(Path.Combine(task.ScratchDirectory, $"verification-{Guid.NewGuid():N}"));
        try
        {
            var started = time.GetTimestamp();
            using var state = await RestoreSnapshotAsync(manifest, directory.FullName, cancellationToken);

            // The marker describes only the full backup, which remains usable even if the log after it is damaged.
            await _folder.MarkAsync(manifest.Data, BackupIntegrity.Verified, cancellationToken);
            var isCompared = chain is not null && await ReplayAsync(state, manifest, chain, live, cancellationToken);
            return new VerifyResult(time.GetUtcNow(), time.GetElapsedTime(started).TotalSeconds, (long)state.Position.LogIndex, isCompared);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private async Task<PositionResponse?> TryHashLiveStateAsync(CancellationToken cancellationToken)
    {
        if (task.Members is not { Endpoints.Count: > 0 })
            return null;

        var members = new ArchiveSources(task.Members, task.Backup.Cluster, logger);
        return await members.TryHashAsync(Enumerable.Range(0, members.Count), revision: 0, cancellationToken);
    }

    /// <summary>Returns the chain that continues the backup. If the chain is still growing, waits until it contains an index.</summary>
    private async Task<LogChain?> FindChainAsync(BackupManifest manifest, ulong awaited, CancellationToken cancellationToken)
    {
        var catalog = await BackupCatalog.ReadAsync(repository, task.Backup.Cluster, previous: null, cancellationToken);
        var started = time.GetTimestamp();
        while (true)
        {
            var archive = await LogArchive.ReadAsync(repository, task.Backup.Cluster, cancellationToken);
            if (archive.Newest is not { } newest || newest.Last >= awaited || time.GetElapsedTime(started) > ArchiveTimeout)
                return archive.FindChain(manifest.LogIndex, catalog.Backups);
            await Task.Delay(ArchivePollInterval, cancellationToken);
        }
    }

    private async Task<RestoredState> RestoreSnapshotAsync(BackupManifest manifest, string directory, CancellationToken cancellationToken)
    {
        RestoredState? state = null;
        try
        {
            await using var snapshot = await _folder.OpenSnapshotAsync(manifest.Data, cancellationToken);
            state = await RestoredState.FromArchiveAsync(directory, snapshot, cancellationToken);
            state.Verify(safeguards.GetExpectedHashes(manifest), cancellationToken);
            return state;
        }
        catch (Exception error)
        {
            state?.Dispose();
            if (error.ToFailure().IsDamage)
                await MarkDamagedAsync(manifest, cancellationToken);
            if (error is SnapshotException)
                throw Locate(error, _folder.GetName(manifest.Data));
            throw;
        }
    }

    /// <returns>Whether the chain reached the state of the running member, so that the two could be compared.</returns>
    private async Task<bool> ReplayAsync(
        RestoredState state, BackupManifest manifest, LogChain chain, PositionResponse? live, CancellationToken cancellationToken)
    {
        chain.CheckHead();
        try
        {
            var reader = new ChainReader(repository, safeguards, new StoredBackup(task.Backup, manifest, BackupIntegrity.Verified), chain);
            await foreach (var entries in reader.ReadAsync(live?.Applied.LogIndex ?? chain.Last, cancellationToken))
                state.Replay(entries, new ReplayTarget());
            if (live is null || live.Applied.LogIndex != state.Position.LogIndex)
                return false;

            state.Verify([live.Hashes], cancellationToken);
            return true;
        }
        catch (SnapshotException error)
        {
            throw Locate(error, ObjectNames.GetChainPrefix(task.Backup.Cluster, chain.Start));
        }
    }

    private async Task MarkDamagedAsync(BackupManifest manifest, CancellationToken cancellationToken)
    {
        try
        {
            await _folder.MarkAsync(manifest.Data, BackupIntegrity.Damaged, cancellationToken);
        }
        catch (ObjectStoreException error)
        {
            // The result must report the damage, even if the store is full or rejects overwrites.
            logger.LogWarning("Failed to mark the backup as damaged: {Problem}", error.Message);
        }
    }

    private static AgentException Locate(Exception error, string name) =>
        new(error.ToFailure().Reason, $"Cannot restore {name}: {error.Message}", error);
}
