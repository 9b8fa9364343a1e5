// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.AgentApi;

/// <summary>Identifies the folder of one history in a store. Its objects are under <c>NAMESPACE/NAME/CLUSTER-ID/</c>.</summary>
/// <param name="ClusterId">
/// The hexadecimal cluster ID, as in the status of the RaftCluster. A later history of that ID has a suffix, starting with <c>.2</c>.
/// </param>
public sealed record ClusterLocation(string Namespace, string Name, string ClusterId)
{
    /// <summary>Returns the ID that the members report.</summary>
    public string GetIdOfMembers() => ClusterId.Split('.')[0];

    /// <summary>Returns 1 for the first history of the ID, and the suffix for a later one.</summary>
    public int GetNumber() =>
        ClusterId.Split('.') is [_, var suffix] && int.TryParse(suffix, CultureInfo.InvariantCulture, out var number) ? number : 1;

    /// <summary>Returns the folder of another history with this ID.</summary>
    public ClusterLocation WithNumber(int number) => this with
    {
        ClusterId = number == 1 ? GetIdOfMembers() : string.Create(CultureInfo.InvariantCulture, $"{GetIdOfMembers()}.{number}"),
    };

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
