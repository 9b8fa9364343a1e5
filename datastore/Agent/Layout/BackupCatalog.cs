// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>The full backups of one cluster in one store.</summary>
/// <param name="Backups">The backups with a readable manifest, newest first.</param>
/// <param name="Objects">All objects of full backups, including those of incomplete attempts.</param>
internal sealed record BackupCatalog(
    IReadOnlyList<StoredBackup> Backups, IReadOnlyList<UnreadableBackup> Unreadable, IReadOnlySet<StoredObject> Objects)
{
    /// <param name="previous">An earlier result. It is returned without reading the manifests if no object has changed.</param>
    public static async Task<BackupCatalog> ReadAsync(
        BackupRepository repository, ClusterLocation cluster, BackupCatalog? previous, CancellationToken cancellationToken)
    {
        var objects = await repository.Store.ListAsync(ObjectNames.GetBackupsPrefix(cluster), cancellationToken)
            .ToHashSetAsync(cancellationToken: cancellationToken);
        if (previous is not null && previous.Objects.SetEquals(objects))
            return previous;

        List<StoredBackup> backups = [];
        List<UnreadableBackup> unreadable = [];
        foreach (var stored in objects.Where(static stored => ObjectNames.IsManifest(stored.Name)))
        {
            var location = ObjectNames.FindBackup(stored.Name)!;
            var folder = new BackupFolder(repository, location);
            try
            {
                if (await folder.FindManifestAsync(cancellationToken) is { } manifest)
                    backups.Add(await folder.ReadMarkerAsync(manifest, cancellationToken));
            }
            catch (Exception error) when (error.IsUnreadableObject())
            {
                // Copying an object into cold storage renews its modification time.
                var takenAt = error.IsColdStorage() ? TimedBackupId.FindTime(location.BackupId) : null;
                unreadable.Add(new UnreadableBackup(location, takenAt ?? stored.ModifiedAt, error.ToFailure()));
            }
        }

        // Sort by log index first, because the agents' clocks can differ.
        return new BackupCatalog(
            [.. backups.OrderByDescending(static backup => (backup.Manifest.LogIndex, backup.Manifest.StartedAt))],
            [.. unreadable.OrderByDescending(static backup => backup.StoredAt)],
            objects);
    }
}

internal sealed record UnreadableBackup(BackupLocation Location, DateTimeOffset StoredAt, AgentFailure Failure);
