// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>Keeps members that were each restored without the others from starting as separate clusters.</summary>
internal static class RestoredMembers
{
    /// <summary>Does nothing unless <c>snapshot restore</c> has filled the directory, and no start has passed this check since.</summary>
    /// <exception cref="CannotStartException">The settings list another member that the restored cluster lacks.</exception>
    public static void CheckFirstStart(MemberIdentity identity, ServerOptions options)
    {
        var marker = Path.Combine(options.DataDirectory, DataDirectory.RestoredName);
        if (!File.Exists(marker))
            return;
        if (options is { InitialClusterState: not InitialClusterState.Await, ForceNewCluster: false })
            Check(identity, options);
        File.Delete(marker);
    }

    /// <summary>As in etcd, the settings may list fewer members than the restore, and may rename this one.</summary>
    private static void Check(MemberIdentity identity, ServerOptions options)
    {
        var restored = identity.InitialMembers;
        var missing = options.InitialCluster
            .Where(listed => listed.Name != options.Name)
            .Where(listed => !restored.Any(member => member.Name == listed.Name || member.PeerUrls.Contains(listed.PeerUrl)))
            .Select(listed => listed.Name)
            .Distinct()
            .ToList();
        if (missing.Count == 0)
            return;

        throw new CannotStartException(
            $"'{options.DataDirectory}' was restored for a cluster of {string.Join(", ", restored.Select(member => member.Name))}, but "
            + $"--initial-cluster also lists {string.Join(", ", missing)}. The members would form separate clusters. Delete the directory, "
            + "and restore each member with the same --initial-cluster. To start without the others, remove them from --initial-cluster.");
    }
}
