// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Backups;

/// <summary>Detects missing permissions and encryption keys before a backup or a restore needs them, and lists the store.</summary>
internal static class StoreProbe
{
    public static async Task<StoreContents> RunAsync(BackupRepository repository, ProbeTask task, CancellationToken cancellationToken)
    {
        var prefix = ObjectNames.GetPrefix(task.Namespace);
        await CheckAccessAsync(repository, task.Namespace, cancellationToken);

        // Check only the manifests, which use the same key as their data, and each chain's oldest segment, which uses its oldest key.
        Dictionary<(ClusterLocation, ulong), SegmentName> oldestSegments = [];
        await foreach (var stored in repository.Store.ListAsync(prefix, cancellationToken))
        {
            if (ObjectNames.IsManifest(stored.Name))
            {
                await CheckKeyAsync(repository.FindDocumentAsync<StoredDocument>(stored.Name, cancellationToken));
            }
            else if (SegmentName.TryParse(stored.Name) is { } segment
                && (!oldestSegments.TryGetValue((segment.Cluster, segment.Chain), out var oldest) || segment.First < oldest.First))
            {
                oldestSegments[(segment.Cluster, segment.Chain)] = segment;
            }
        }

        foreach (var segment in oldestSegments.Values)
            await CheckKeyAsync(ArchiveSegment.ReadAsync(repository, segment, cancellationToken));
        return await ListAsync(repository, task, cancellationToken);
    }

    /// <summary>Writes, reads and deletes a test object.</summary>
    public static async Task CheckAccessAsync(BackupRepository repository, string @namespace, CancellationToken cancellationToken)
    {
        var name = $"{ObjectNames.GetPrefix(@namespace)}probe_{Guid.NewGuid():N}";
        var content = RandomNumberGenerator.GetBytes(64);
        await repository.Store.PutAsync(name, await repository.EncryptAsync(name, content, cancellationToken), cancellationToken);
        try
        {
            await using var stream = await repository.OpenAsync(name, cancellationToken);
            if (!(await stream.ReadToEndAsync(name, content.Length, cancellationToken)).AsSpan().SequenceEqual(content))
                throw ObjectFormat.Damaged(name, "its content has changed");
        }
        catch (Exception error) when (error.IsUnreadableObject())
        {
            throw new AgentException(
                AgentFailureReason.StoreUnreachable, $"The store does not return an object as it was written: {error.Message}", error);
        }

        await repository.Store.DeleteAsync(name, cancellationToken);
    }

    private static async Task<StoreContents> ListAsync(BackupRepository repository, ProbeTask task, CancellationToken cancellationToken)
    {
        // The other namespaces of a shared bucket can take minutes, for which no new cluster should wait.
        var prefix = task.NewClusters is null ? "" : ObjectNames.GetPrefix(task.Namespace);
        List<StoredCluster> clusters;
        try
        {
            clusters = await StoreInventory.ListAsync(repository, prefix, cancellationToken);
        }
        catch (Exception error) when (error.ToFailure().Reason == AgentFailureReason.AccessDenied)
        {
            // The credentials can be limited to one namespace.
            clusters = await StoreInventory.ListAsync(repository, ObjectNames.GetPrefix(task.Namespace), cancellationToken);
        }

        var ownFirst = clusters.OrderBy(found => found.Cluster.Namespace != task.Namespace);
        var described = await StoreListing.DescribeAsync(repository, [.. ownFirst], cancellationToken);
        var names = clusters.Where(found => found.Cluster.Namespace == task.Namespace).Select(found => found.Cluster.Name).ToHashSet();
        return new StoreContents(described, clusters.Count - described.Count)
        {
            HasBackups = task.NewClusters?.ToDictionary(cluster => cluster.Key, cluster => names.Contains(cluster.Value)),
        };
    }

    private static async Task CheckKeyAsync(Task read)
    {
        try
        {
            await read;
        }
        catch (Exception error) when (error.IsUnreadableObject() && error.ToFailure().Reason != AgentFailureReason.KeyMissing)
        {
            // Ignore damaged objects: verification reports them, and the store can still accept new backups.
        }
    }
}
