// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Restoring;

/// <summary>Selects the history to restore from the contents of a store.</summary>
internal static class ClusterSearch
{
    /// <summary>
    /// Whether an optional restore has nothing to restore. Any object under the name rules this out, because its manifest may be lost.
    /// </summary>
    public static async Task<bool> IsAbsentAsync(BackupRepository repository, RestoreOrigin origin, CancellationToken cancellationToken) =>
        origin is RestoreOrigin.NewestBackup { IsOptional: true, Namespace: { } @namespace, Name: { } name, ClusterId: null }
        && !await repository.Store.ListAsync(ObjectNames.GetPrefix(@namespace, name), cancellationToken).AnyAsync(cancellationToken);

    /// <summary>Returns the history, and the target within it.</summary>
    public static async Task<(StoredHistory History, RecoveryPoint Target)> FindAsync(
        BackupRepository repository, RestoreOrigin.NewestBackup origin, RestoreChoices choices, CancellationToken cancellationToken)
    {
        string?[] filter = [origin.Namespace, origin.Name, origin.ClusterId, "full"];
        var prefix = ObjectNames.GetPrefix(filter.TakeWhile(static component => component is not null).OfType<string>());
        var clusters = (await StoreInventory.ListAsync(repository, prefix, cancellationToken)).FindAll(
            found => filter.Zip($"{found.Cluster}".Split('/')).All(static pair => pair.First is null || pair.First == pair.Second));
        if (clusters.Count == 0)
        {
            var pattern = repository.Store.GetUri(string.Join('/', filter.Select(static component => component ?? "*")));
            var remedy = origin is { IsOptional: true, ClusterId: null } ? " To start empty, delete the objects under that name." : "";
            throw new AgentException(AgentFailureReason.BackupMissing, $"No backup matches {pattern}.{remedy}");
        }

        var folders = clusters.ConvertAll(static found => found.Cluster);
        if (folders.DistinctBy(static folder => (folder.Namespace, folder.Name)).Count() > 1)
        {
            var described = await StoredHistory.ReadAllAsync(repository, folders.Take(RestoreChoices.ListedMax), cancellationToken);
            throw choices.SeveralClusters(described, "they have different names");
        }

        var histories = await StoredHistory.ReadAllAsync(repository, folders, cancellationToken);
        if (histories is [var only])
            return (only, origin.Target);
        if (origin.Target.LogIndex is not null)
            throw choices.SeveralClusters(histories, "each has its own log indexes");

        var reaching = histories.FindAll(history => !(history.OldestRevision > origin.Target.Revision));
        var selection = HistorySelection.Make(reaching.Count > 0 ? reaching : histories, origin.Target.Time, repository.Site);
        return selection.Doubt is { } doubt
            ? throw choices.SeveralClusters(selection.Candidates, doubt)
            : (selection.Candidates[0], selection.IsAfterEnd ? RecoveryPoint.Latest : origin.Target);
    }

    /// <summary>Returns the highest revision in the backups of all histories that have the name of this one.</summary>
    public static async Task<long> FindHighestRevisionAsync(
        BackupRepository repository, ClusterLocation cluster, CancellationToken cancellationToken)
    {
        var highest = 0L;
        var prefix = ObjectNames.GetPrefix(cluster.Namespace, cluster.Name);
        foreach (var found in await StoreInventory.ListAsync(repository, prefix, cancellationToken))
        {
            var catalog = await BackupCatalog.ReadAsync(repository, found.Cluster, previous: null, cancellationToken);
            highest = catalog.Backups.Select(static backup => backup.Manifest.Revision).Append(highest).Max();
        }

        return highest;
    }
}
