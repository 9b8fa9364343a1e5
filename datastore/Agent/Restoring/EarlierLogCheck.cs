// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;

namespace Raft.Agent.Restoring;

/// <summary>Checks the checksums and the hash chain of the log between older backups, without replaying it.</summary>
/// <remarks>Verification usually selects the newest backup, so its replay covers only a small part of the recovery window.</remarks>
internal sealed class EarlierLogCheck(BackupRepository repository, BackupSafeguards safeguards, TimeProvider time, ILogger logger)
{
    /// <summary>Time limit for the check, so that verification meets its deadline even with a very large archive.</summary>
    private static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(15);

    /// <summary>Checks the log from newer to older backups. Stops at damage that an earlier verification has already reported.</summary>
    public async Task RunAsync(StoredBackup verified, BackupCatalog catalog, LogArchive archive, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var end = verified.Manifest.LogIndex;
        var others = LogChain.SelectAfterDamage([.. catalog.Backups.Where(backup => backup.Location != verified.Location)]);
        foreach (var backup in others.Where(backup => backup.Manifest.LogIndex < verified.Manifest.LogIndex))
        {
            if (time.GetElapsedTime(started) > DurationMax)
            {
                logger.LogWarning("Log check timed out after {Limit}; skipping entries up to index {Index}", DurationMax, end);
                return;
            }

            // Read one extra entry, so that the link between the two parts is checked too.
            if (archive.FindChain(backup.Manifest.LogIndex, catalog.Backups) is { } chain)
                await CheckAsync(backup, chain, end + 1, catalog, cancellationToken);
            end = backup.Manifest.LogIndex;
        }
    }

    private async Task CheckAsync(
        StoredBackup backup, LogChain chain, ulong last, BackupCatalog catalog, CancellationToken cancellationToken)
    {
        try
        {
            await new ChainReader(repository, safeguards, backup, chain).ReadAsync(last, cancellationToken).CountAsync(cancellationToken);
        }
        catch (AgentException error) when (error.IsColdStorage())
        {
            logger.LogInformation("Skipping the log after {Backup}, which is in cold storage", backup.Location);
        }
        catch (AgentException)
        {
            // Retention may have deleted this part of the log since it was listed.
            var current = await LogArchive.ReadAsync(repository, backup.Location.Cluster, cancellationToken);
            if (current.FindChain(backup.Manifest.LogIndex, catalog.Backups) is not null)
                throw;
        }
    }
}
