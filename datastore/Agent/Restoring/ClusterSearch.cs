// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Restoring;

/// <summary>Selects the cluster to restore from the contents of a store.</summary>
internal static class ClusterSearch
{
    /// <summary>
    /// Whether an optional restore has nothing to restore. Any object under the name rules this out, because its manifest may be lost.
    /// </summary>
    public static async Task<bool> IsAbsentAsync(BackupRepository repository, RestoreOrigin origin, CancellationToken cancellationToken) =>
        origin is RestoreOrigin.NewestBackup { IsOptional: true, Namespace: { } @namespace, Name: { } name, ClusterId: null }
        && !await repository.Store.ListAsync(ObjectNames.GetPrefix(@namespace, name), cancellationToken).AnyAsync(cancellationToken);

    public static async Task<ClusterLocation> FindAsync(
        BackupRepository repository, RestoreOrigin.NewestBackup origin, CancellationToken cancellationToken)
    {
        string?[] filter = [origin.Namespace, origin.Name, origin.ClusterId, "full"];
        var prefix = ObjectNames.GetPrefix(filter.TakeWhile(static component => component is not null).OfType<string>());
        var clusters = (await StoreInventory.ListAsync(repository, prefix, cancellationToken)).FindAll(
            found => filter.Zip($"{found.Cluster}".Split('/')).All(static pair => pair.First is null || pair.First == pair.Second));
        if (clusters is [var only])
            return only.Cluster;
        if (clusters.Count == 0)
        {
            var pattern = repository.Store.GetUri(string.Join('/', filter.Select(static component => component ?? "*")));
            var remedy = origin is { IsOptional: true, ClusterId: null } ? " To start empty, delete the objects under that name." : "";
            throw new AgentException(AgentFailureReason.BackupMissing, $"No backup matches {pattern}.{remedy}");
        }

        // The most recent cluster could have been created empty by mistake. A restored one continues above its predecessor's revision.
        clusters = await StoreInventory.DescribeAsync(repository, clusters, cancellationToken);
        var newest = clusters.MaxBy(static found => found.Last)!;
        if (origin.IsOptional && clusters.TrueForAll(found => found == newest || found.Revision < newest.Revision))
            return newest.Cluster;
        throw new AgentException(
            AgentFailureReason.InvalidTask,
            "The store has backups of several clusters; select one with clusterId: "
            + string.Join(", ", clusters.OrderByDescending(static found => found.Keys).Select(Describe)));
    }

    private static string Describe(StoredCluster found) =>
        $"{found.Cluster} ({(found.Keys is { } keys ? $"{keys} keys" : found.Problem)}, last backup {found.Last:u})";
}
