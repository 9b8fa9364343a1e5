// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Restoring;

/// <summary>Finds the cluster to restore without any Kubernetes resources, which a disaster may have destroyed.</summary>
internal static class ClusterSearch
{
    private const int ListedClustersMax = 20;

    public static async Task<ClusterLocation> FindAsync(
        BackupRepository repository, RestoreOrigin.NewestBackup origin, CancellationToken cancellationToken)
    {
        string?[] filter = [origin.Namespace, origin.Name, origin.ClusterId, "full"];
        var prefix = ObjectNames.GetPrefix(filter.TakeWhile(static component => component is not null).OfType<string>());
        var clusters = await repository.Store.ListAsync(prefix, cancellationToken)
            .Where(stored => ObjectNames.IsManifest(stored.Name)
                && filter.Zip(stored.Name.Split('/')).All(static pair => pair.First is null || pair.First == pair.Second))
            .OrderByDescending(static stored => stored.ModifiedAt)
            .Select(static stored => (ObjectNames.FindBackup(stored.Name)!.Cluster, stored.ModifiedAt))
            .DistinctBy(static found => found.Cluster)
            .Take(ListedClustersMax)
            .ToListAsync(cancellationToken);

        // Require a unique match. The most recent cluster could be an empty cluster that was created by mistake after the disaster.
        var pattern = repository.Store.GetUri(string.Join('/', filter.Select(static component => component ?? "*")));
        return clusters switch
        {
            [var only] => only.Cluster,
            [] => throw new AgentException(AgentFailureReason.BackupMissing, $"No backup matches {pattern}."),
            _ => throw new AgentException(
                AgentFailureReason.InvalidTask,
                "The store has backups of several clusters; select one with clusterId: "
                + string.Join(", ", clusters.Select(static found => $"{found.Cluster} (last backup {found.ModifiedAt:u})"))),
        };
    }
}
