// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>Finds the clusters in a store without any Kubernetes resources, which a disaster may have destroyed.</summary>
internal static class StoreInventory
{
    /// <summary>The number of clusters whose manifests are worth reading, because no result has space for more.</summary>
    private const int DescribedMax = 12;

    /// <summary>Lists the clusters from the object names alone, with the most recent backup first.</summary>
    public static async Task<List<StoredCluster>> ListAsync(
        BackupRepository repository, string prefix, CancellationToken cancellationToken) =>
        await repository.Store.ListAsync(prefix, cancellationToken)
            .Where(static stored => ObjectNames.IsManifest(stored.Name))
            .GroupBy(static stored => ObjectNames.FindBackup(stored.Name)!.Cluster, static stored => stored.ModifiedAt)
            .Select(static times => new StoredCluster(times.Key, times.Count(), times.Min(), times.Max()))
            .OrderByDescending(static cluster => cluster.Last)
            .ToListAsync(cancellationToken);

    /// <summary>Adds the details from the manifests and the archive.</summary>
    public static async Task<List<StoredCluster>> DescribeAsync(
        BackupRepository repository, IEnumerable<StoredCluster> clusters, CancellationToken cancellationToken)
    {
        List<StoredCluster> described = [];
        foreach (var cluster in clusters.Take(DescribedMax))
        {
            try
            {
                described.Add(await DescribeAsync(repository, cluster, cancellationToken));
            }
            catch (Exception error) when (error.ToFailure().Reason == AgentFailureReason.AccessDenied)
            {
                described.Add(cluster with { Problem = AgentFailureReason.AccessDenied });
            }
        }

        return described;
    }

    private static async Task<StoredCluster> DescribeAsync(
        BackupRepository repository, StoredCluster cluster, CancellationToken cancellationToken)
    {
        var catalog = await BackupCatalog.ReadAsync(repository, cluster.Cluster, previous: null, cancellationToken);
        cluster = cluster with { Problem = catalog.Unreadable is [var unreadable, ..] ? unreadable.Failure.Reason : null };
        if (catalog.Backups is not [{ Manifest: var newest }, ..])
            return cluster;

        var chain = (await LogArchive.ReadAsync(repository, cluster.Cluster, cancellationToken)).Newest;
        var (from, to) = (chain?.SelectBases(catalog.Backups).LastOrDefault()?.Manifest.CompletedAt, chain?.Head?.CompleteAt);
        return cluster with
        {
            // Copying a bucket changes the modification times.
            First = catalog.Backups[^1].Manifest.CompletedAt,
            Last = newest.CompletedAt,
            Keys = newest.Hashes is [var hashes, ..] ? hashes.Keys : null,
            Revision = newest.Revision,
            From = from <= to ? from : null,
            To = from <= to ? to : null,
        };
    }
}
