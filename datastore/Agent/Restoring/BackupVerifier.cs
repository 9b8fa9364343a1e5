// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.Backup;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Verifies a backup by restoring it into an offline store, using the same code as a member.</summary>
internal sealed class BackupVerifier(
    VerifyTask task, BackupRepository repository, BackupSafeguards safeguards, TimeProvider time, ILogger logger)
{
    private readonly BackupFolder _folder = new(repository, task.Backup);

    public async Task<VerifyResult> RunAsync(CancellationToken cancellationToken)
    {
        var manifest = await _folder.ReadManifestAsync(cancellationToken);
        var backup = new StoredBackup(task.Backup, manifest, BackupIntegrity.Verified);
        var live = await TryHashLiveStateAsync(cancellationToken);
        var archive = await LogArchive.WaitForAsync(repository, task.Backup.Cluster, live?.Applied.LogIndex ?? 0, time, cancellationToken);
        var catalog = await BackupCatalog.ReadAsync(repository, task.Backup.Cluster, previous: null, cancellationToken);
        var directory = Directory.CreateDirectory(Path.Combine(task.ScratchDirectory, $"verification-{Guid.NewGuid():N}"));
        try
        {
            var started = time.GetTimestamp();
            using var state = await RestoreSnapshotAsync(manifest, directory.FullName, cancellationToken);
            VerifyResult? result = null;
            try
            {
                var chain = archive.FindChain(manifest.LogIndex, catalog.Backups);
                result = CreateResult(chain is not null && await ReplayAsync(state, backup, chain, live, cancellationToken));
                await new EarlierLogCheck(repository, safeguards, time, logger).RunAsync(backup, catalog, archive, cancellationToken);
            }
            catch (AgentException error) when (error.IsUnreadableObject() && !error.IsColdStorage())
            {
                // A hash mismatch does not show which entry is damaged, so all replayed entries count as damaged.
                var damaged = error.ReachableIndex is { } reached ? archive.GetEndOfDamage(reached) : state.Position.LogIndex;
                await MarkDamageAsync(backup with { DamagedLogIndex = damaged }, cancellationToken);
                return (result ?? CreateResult(isCompared: false)) with { LogDamage = error.ToFailure().ToWarning() };
            }

            await _folder.MarkAsync(backup, cancellationToken);
            return result;

            VerifyResult CreateResult(bool isCompared) =>
                new(time.GetUtcNow(), time.GetElapsedTime(started).TotalSeconds, (long)state.Position.LogIndex, isCompared);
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
                await MarkDamageAsync(new StoredBackup(task.Backup, manifest, BackupIntegrity.Damaged), cancellationToken);
            if (error is SnapshotException)
                throw Locate(error, _folder.GetName(manifest.Data));
            throw;
        }
    }

    /// <returns>Whether the chain reached the state of the running member, so that the two could be compared.</returns>
    private async Task<bool> ReplayAsync(
        RestoredState state, StoredBackup backup, LogChain chain, PositionResponse? live, CancellationToken cancellationToken)
    {
        chain.CheckHead();
        try
        {
            var reader = new ChainReader(repository, safeguards, backup, chain);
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

    private async Task MarkDamageAsync(StoredBackup backup, CancellationToken cancellationToken)
    {
        try
        {
            await _folder.MarkAsync(backup, cancellationToken);
        }
        catch (ObjectStoreException error)
        {
            // Do not rethrow: the result must report the damage even if the store is full or rejects overwrites.
            logger.LogWarning("Failed to record the damage in the store: {Error}", error.Message);
        }
    }

    private static AgentException Locate(Exception error, string name) =>
        new(error.ToFailure().Reason, $"Cannot restore {name}: {error.Message}", error);
}
