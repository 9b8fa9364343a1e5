// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>The backups and the archive of one history.</summary>
internal sealed record StoredHistory(ClusterLocation Folder, BackupCatalog Catalog, LogArchive Archive)
{
    /// <summary>Null if the folder has no readable backup.</summary>
    public BackupManifest? Newest => Manifests.FirstOrDefault();

    public long? OldestRevision => Manifests.Min(static manifest => (long?)manifest.Revision);

    public HistoryDescription? Description =>
        Manifests.Select(static manifest => manifest.History).Concat(Heads.Select(static head => head.History))
            .FirstOrDefault(static history => history is not null);

    public string? Site =>
        Heads.Select(static head => head.Site).Concat(Manifests.Select(static manifest => manifest.Site))
            .FirstOrDefault(static site => site is not null);

    /// <summary>Without an identity, this is the time of the oldest backup, although retention may have deleted earlier ones.</summary>
    public DateTimeOffset? BeganAt => Description?.BeganAt ?? Manifests.Min(static manifest => (DateTimeOffset?)manifest.StartedAt);

    /// <summary>The last time at which the history is known to have served.</summary>
    public DateTimeOffset? ActiveAt =>
        Heads.Select(static head => head.CompleteAt).Concat(Manifests.Select(static manifest => (DateTimeOffset?)manifest.StartedAt)).Max();

    /// <summary>The newest backup if all of them are in cold storage, or else null.</summary>
    public UnreadableBackup? ColdBackup =>
        Newest is null && Catalog.Unreadable.All(static backup => backup.Failure.Reason == AgentFailureReason.ColdStorage)
            ? Catalog.Unreadable.MaxBy(static backup => backup.StoredAt)
            : null;

    public IReadOnlyList<Ancestor> Ancestors => Description?.Ancestors ?? [];

    private IEnumerable<BackupManifest> Manifests => Catalog.Backups.Select(static backup => backup.Manifest);

    private IEnumerable<ChainHead> Heads =>
        Archive.Chains.Select(static chain => chain.Head).OfType<ChainHead>().OrderByDescending(static head => head.CompleteAt);

    public static async Task<StoredHistory> ReadAsync(BackupRepository repository, ClusterLocation folder, CancellationToken stop)
    {
        var catalog = await BackupCatalog.ReadAsync(repository, folder, previous: null, stop);
        var archive = await LogArchive.ReadAsync(repository, folder, stop);
        return new(folder, catalog, archive);
    }

    public static async Task<List<StoredHistory>> ReadAllAsync(
        BackupRepository repository, IEnumerable<ClusterLocation> folders, CancellationToken stop)
    {
        List<StoredHistory> histories = [];
        foreach (var folder in folders)
            histories.Add(await ReadAsync(repository, folder, stop));
        return histories;
    }

    public bool Is(Ancestor ancestor) => ancestor.MayBeIn(Folder, Description?.Id);

    public bool DescendsFrom(StoredHistory other) => Ancestors.Any(other.Is);

    /// <summary>Whether the archive has all of the log that the backups, and the histories that came from this one, know of.</summary>
    public bool IsArchivedToItsEnd(IEnumerable<Ancestor> references) =>
        Archive.Newest is { Last: var last }
        && Manifests.All(manifest => manifest.LogIndex <= last)
        && references.Where(Is).All(ancestor => ancestor.ForkIndex <= last);
}
