// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Backups;

/// <summary>Adds the details from the manifests and the archives to the clusters that a probe has found.</summary>
internal static class StoreListing
{
    /// <summary>The number of clusters whose manifests are worth reading, because no result has space for more.</summary>
    private const int DescribedMax = 12;

    public static async Task<List<StoredCluster>> DescribeAsync(
        BackupRepository repository, IReadOnlyList<StoredCluster> clusters, CancellationToken stop)
    {
        Dictionary<ClusterLocation, StoredHistory> histories = [];
        foreach (var cluster in clusters.Take(DescribedMax))
        {
            if (await TryReadAsync(repository, cluster.Cluster, stop) is { } history)
                histories[cluster.Cluster] = history;
        }

        return [.. clusters.Take(DescribedMax).Select(Describe)];

        StoredCluster Describe(StoredCluster cluster)
        {
            if (!histories.TryGetValue(cluster.Cluster, out var history))
                return cluster with { Problem = AgentFailureReason.AccessDenied };

            var folders = clusters.Select(static other => other.Cluster)
                .Where(other => (other.Namespace, other.Name) == (cluster.Cluster.Namespace, cluster.Cluster.Name))
                .ToList();
            var namesakes = folders.TrueForAll(histories.ContainsKey) ? folders.ConvertAll(folder => histories[folder]) : [];
            return AddDetails(cluster, history) with { Outline = HistoryOutlines.Create(history, namesakes, repository.Site) };
        }
    }

    /// <summary>Returns null if the credentials may list the folder, but not read it.</summary>
    private static async Task<StoredHistory?> TryReadAsync(BackupRepository repository, ClusterLocation folder, CancellationToken stop)
    {
        try
        {
            return await StoredHistory.ReadAsync(repository, folder, stop);
        }
        catch (Exception error) when (error.ToFailure().Reason == AgentFailureReason.AccessDenied)
        {
            return null;
        }
    }

    private static StoredCluster AddDetails(StoredCluster cluster, StoredHistory history)
    {
        var (_, catalog, archive) = history;
        var problems = catalog.Unreadable.Select(static backup => (AgentFailureReason?)backup.Failure.Reason);

        // Old backups in cold storage are no problem.
        var problem = problems.FirstOrDefault(one => one != AgentFailureReason.ColdStorage || history.Newest is null);
        cluster = cluster with { Problem = problem };
        if (history.Newest is not { } newest)
            return cluster;

        var from = archive.Newest?.SelectBases(catalog.Backups).LastOrDefault()?.Manifest.CompletedAt;
        var to = archive.Newest?.Head?.CompleteAt;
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
