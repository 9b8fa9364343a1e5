// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>Identifies the objects of one cluster in a store. Their names start with <c>NAMESPACE/NAME/CLUSTER-ID/</c>.</summary>
/// <param name="ClusterId">
/// The hexadecimal cluster ID, as in the status of the RaftCluster. A later history of that ID has a suffix, starting with <c>.2</c>.
/// </param>
public sealed record ClusterLocation(string Namespace, string Name, string ClusterId)
{
    /// <summary>Returns the ID that the members report.</summary>
    public string GetIdOfMembers() => ClusterId.Split('.')[0];

    public override string ToString() => $"{Namespace}/{Name}/{ClusterId}";
}

/// <summary>Identifies one full backup in a store.</summary>
/// <param name="BackupId">
/// Unique for each backup, but the same for all of its attempts: at most <see cref="IdLengthMax"/> letters, digits, dots and hyphens.
/// </param>
public sealed record BackupLocation(ClusterLocation Cluster, string BackupId)
{
    public const int IdLengthMax = 63;

    /// <summary>Parses a path or URI that ends with <c>NAMESPACE/NAME/CLUSTER-ID/full/BACKUP-ID</c>. Returns null otherwise.</summary>
    public static BackupLocation? TryParse(string? path) =>
        path?.Split('/', StringSplitOptions.RemoveEmptyEntries) is [.., var @namespace, var name, var clusterId, "full", var backupId]
            ? new BackupLocation(new ClusterLocation(@namespace, name, clusterId), backupId)
            : null;

    public override string ToString() => $"{Cluster}/full/{BackupId}";
}
