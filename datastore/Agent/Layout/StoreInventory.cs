// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>Finds the clusters in a store without any Kubernetes resources, which a disaster may have destroyed.</summary>
internal static class StoreInventory
{
    /// <summary>Lists the folders with backups from the object names alone, with the most recent backup first.</summary>
    public static async Task<List<StoredCluster>> ListAsync(BackupRepository repository, string prefix, CancellationToken cancellationToken)
    {
        var folders = await SummarizeAsync(repository, prefix, cancellationToken);
        return
        [
            .. from folder in folders
               let times = folder.Value.BackupTimes
               where times.Count > 0
               orderby times.Max() descending
               select new StoredCluster(folder.Key, times.Count, times.Min(), times.Max()) { Bytes = folder.Value.Bytes },
        ];
    }

    /// <summary>Lists all folders of a cluster ID, even those without a backup.</summary>
    public static async Task<List<ClusterLocation>> ListFoldersAsync(
        BackupRepository repository, ClusterLocation cluster, CancellationToken cancellationToken)
    {
        var folders = await SummarizeAsync(repository, ObjectNames.GetPrefix(cluster.Namespace, cluster.Name), cancellationToken);
        return [.. folders.Keys.Where(folder => folder == cluster.WithNumber(folder.GetNumber()))];
    }

    /// <summary>Returns another folder of the same name that has been written since the newest backup in this one, or null.</summary>
    /// <remarks>All these times come from the store's clock.</remarks>
    public static async Task<string?> FindRivalAsync(BackupRepository repository, ClusterLocation own, CancellationToken cancellationToken)
    {
        var folders = await SummarizeAsync(repository, ObjectNames.GetPrefix(own.Namespace, own.Name), cancellationToken);
        if (!folders.Remove(own, out var summary) || summary.BackupTimes.Count == 0)
            return null;

        var since = summary.BackupTimes.Max();
        return folders.Where(other => other.Value.WrittenAt > since).Select(static other => other.Key.ClusterId).Order().FirstOrDefault();
    }

    private static async Task<Dictionary<ClusterLocation, FolderSummary>> SummarizeAsync(
        BackupRepository repository, string prefix, CancellationToken cancellationToken)
    {
        Dictionary<ClusterLocation, FolderSummary> folders = [];
        await foreach (var stored in repository.Store.ListAsync(prefix, cancellationToken))
        {
            if (ObjectNames.FindFolder(stored.Name) is not { } folder)
                continue;
            if (!folders.TryGetValue(folder, out var summary))
                folders[folder] = summary = new();
            summary.Add(stored);
        }

        return folders;
    }

    private sealed class FolderSummary
    {
        public long Bytes { get; private set; }

        public List<DateTimeOffset> BackupTimes { get; } = [];

        /// <summary>The last write on behalf of a running cluster. A verification needs none.</summary>
        public DateTimeOffset WrittenAt { get; private set; }

        public void Add(StoredObject stored)
        {
            Bytes += stored.Bytes;
            if (ObjectNames.IsManifest(stored.Name))
                BackupTimes.Add(stored.ModifiedAt);
            if (stored.ModifiedAt > WrittenAt && Path.GetFileName(stored.Name) != ObjectNames.Marker)
                WrittenAt = stored.ModifiedAt;
        }
    }
}
