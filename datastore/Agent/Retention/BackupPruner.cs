// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Retention;

/// <summary>Deletes the objects that retention selects. After an interruption, all remaining backups can still be restored.</summary>
internal sealed class BackupPruner(RetentionTask task, BackupRepository repository, BackupSafeguards safeguards, ILogger logger)
{
    /// <summary>Minimum age at which objects without a manifest are deleted. Newer ones may belong to a running backup.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    private readonly HashSet<string> _protectedIds = [.. task.ProtectedBackupIds];

    public async Task<RetentionResult> RunAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var catalog = await BackupCatalog.ReadAsync(repository, task.Cluster, previous: null, cancellationToken);
        foreach (var backup in catalog.Unreadable)
            logger.LogWarning("Keeping the unreadable backup {Backup}: {Error}", backup.Location, backup.Failure.Message);

        // The backups of earlier histories stay, and cannot displace those of the current one.
        var histories = BackupOrder.Split(catalog.Backups);
        _protectedIds.UnionWith(histories.Skip(1).SelectMany(static history => history).Select(static backup => backup.Location.BackupId));
        var scheduled = (histories.FirstOrDefault() ?? []).Where(backup => backup.Manifest.Schedule == task.Schedule).ToList();
        var archive = await LogArchive.ReadAsync(repository, task.Cluster, cancellationToken);
        now = Confirm(now, catalog, archive);

        var holds = catalog.Objects.Where(stored => stored.ModifiedAt >= now - AbandonedAfter).Select(BackupHold.TryParse)
            .OfType<BackupHold>().ToList();
        _protectedIds.UnionWith(holds.Select(static hold => hold.Backup.BackupId));

        // Point-in-time recovery requires an archive. Without one, ignore the recovery window unless it is the only rule.
        var withoutWindow = task.Policy with { RecoveryWindowDays = 0 };
        var policy = archive.Chains.Count == 0 && withoutWindow != new RetentionSettings() ? withoutWindow : task.Policy;
        var selection = RetentionSelection.Create(scheduled, policy, now, safeguards);
        List<StoredBackup> deleted = [];
        foreach (var backup in selection.Expired.Where(backup => !IsProtected(backup)))
        {
            if (!await new BackupFolder(repository, backup.Location).TryDeleteAsync(cancellationToken))
                continue;
            logger.LogInformation("Deleted the backup {Backup}", backup.Location);
            deleted.Add(backup);
        }

        var firstNeededIndex = catalog.Backups.Where(IsProtected).Select(static backup => backup.Manifest.LogIndex)
            .Concat([selection.FirstNeededIndex, GetWindowStartIndex(catalog, now), .. holds.Select(static hold => hold.LogIndex)])
            .Min();
        var segments = await DeleteLogAsync(archive, firstNeededIndex, cancellationToken);
        await DeleteAbandonedAsync(catalog, now - AbandonedAfter, cancellationToken);

        var remaining = catalog.Backups.Except(deleted).ToList();
        var pending = selection.Expired.Union(PredictExpired(scheduled, policy, now)).Except(deleted).Where(backup => !IsProtected(backup));
        archive = await LogArchive.ReadAsync(repository, task.Cluster, cancellationToken);
        return new RetentionResult(
            deleted.Count,
            segments,
            await FindAbsentAsync(remaining, cancellationToken),
            [.. pending.Select(static backup => backup.Location.BackupId).Take(RetentionResult.IdsMax)],
            archive.Newest?.SelectBases(remaining).LastOrDefault()?.Manifest.CompletedAt);
    }

    /// <summary>Returns the earlier of the agent's time and that of the members, so that one fast clock expires nothing.</summary>
    private static DateTimeOffset Confirm(DateTimeOffset now, BackupCatalog catalog, LogArchive archive) =>
        archive.Newest is { Head.CompleteAt: { } archived } chain && archived < now
        && catalog.Backups.Take(2).Any(backup => backup.Manifest.LogIndex <= chain.Last) // otherwise, archiving has ended
            ? archived
            : now;

    private bool IsProtected(StoredBackup backup) => _protectedIds.Contains(backup.Location.BackupId);

    /// <summary>Returns the first log index that the recovery window requires.</summary>
    /// <remarks>
    /// The window's base backup can belong to a replaced schedule, or be unreadable because the encryption settings have changed. The
    /// entire log is therefore kept until a readable backup is older than the window.
    /// </remarks>
    private ulong GetWindowStartIndex(BackupCatalog catalog, DateTimeOffset now) => task.Policy.RecoveryWindowDays <= 0
        ? ulong.MaxValue
        : catalog.Backups.Where(static backup => backup.Integrity != BackupIntegrity.Damaged)
            .FirstOrDefault(backup => backup.IsOlderThan(task.Policy.RecoveryWindowDays, now))?.Manifest.LogIndex ?? 0;

    /// <summary>Returns the backups that would expire if another backup were completed now.</summary>
    private IReadOnlyList<StoredBackup> PredictExpired(List<StoredBackup> backups, RetentionSettings policy, DateTimeOffset now)
    {
        if (backups is not [var newest, ..])
            return [];

        var next = new StoredBackup(
            newest.Location, newest.Manifest with { StartedAt = now, CompletedAt = now }, BackupIntegrity.Unverified);
        return RetentionSelection.Create([next, .. backups], policy, now, safeguards).Expired;
    }

    private async Task<int> DeleteLogAsync(LogArchive archive, ulong firstNeededIndex, CancellationToken cancellationToken)
    {
        // Skip chains with an unreadable head, because they could belong to another schedule.
        var owned = archive.Chains.Where(chain => chain.HeadFailure is null && (chain.Head?.Schedule ?? task.Schedule) == task.Schedule);
        var deleted = 0;
        foreach (var chain in owned)
        {
            // Delete the oldest segments first, because a reader would report a hole in the chain as damage.
            var count = 0;
            foreach (var segment in chain.Segments.TakeWhile(segment => segment.Name.Last < firstNeededIndex))
            {
                if (await repository.Store.DeleteAsync(segment.Name.ToString(), cancellationToken) == DeleteOutcome.Locked)
                    break;
                count++;
            }

            if (count == chain.Segments.Count && chain.Last < firstNeededIndex)
                await repository.Store.DeleteAsync(ChainHead.GetName(task.Cluster, chain.Start), cancellationToken);
            deleted += count;
        }

        return deleted;
    }

    private async Task DeleteAbandonedAsync(BackupCatalog catalog, DateTimeOffset before, CancellationToken cancellationToken)
    {
        var manifests = catalog.Backups.ToDictionary(static backup => backup.Location, static backup => backup.Manifest);
        foreach (var stored in catalog.Objects.Where(stored => stored.ModifiedAt < before))
        {
            if (ObjectNames.FindBackup(stored.Name) is not { } location)
                continue;

            var name = Path.GetFileName(stored.Name);
            var isData = name.StartsWith(ObjectNames.DataPrefix, StringComparison.Ordinal);
            var isAbandoned = manifests.TryGetValue(location, out var manifest)
                ? isData && name != manifest.Data.Name
                : (isData || name == ObjectNames.Marker) && await IsAbsentAsync(location, cancellationToken);
            if (isAbandoned || BackupHold.TryParse(stored) is not null)
                await repository.Store.DeleteAsync(stored.Name, cancellationToken);
        }

        await repository.Store.AbortAbandonedUploadsAsync(ObjectNames.GetBackupsPrefix(task.Cluster), before, cancellationToken);
    }

    private async Task<List<string>> FindAbsentAsync(List<StoredBackup> remaining, CancellationToken cancellationToken) =>
        await task.KnownBackupIds.Except(remaining.Select(static backup => backup.Location.BackupId))
            .ToAsyncEnumerable()
            .Where((string id, CancellationToken token) => IsAbsentAsync(new BackupLocation(task.Cluster, id), token))
            .Take(RetentionResult.IdsMax)
            .ToListAsync(cancellationToken);

    /// <summary>Checks whether a backup has been deleted. Reads the manifest directly, because a listing can be stale.</summary>
    private async ValueTask<bool> IsAbsentAsync(BackupLocation backup, CancellationToken cancellationToken)
    {
        var name = new BackupFolder(repository, backup).ManifestName;
        try
        {
            await using var manifest = await repository.TryOpenStoredAsync(name, cancellationToken);
            return manifest is null;
        }
        catch (ObjectStoreException error) when (error.IsColdStorage())
        {
            return false;
        }
    }
}
