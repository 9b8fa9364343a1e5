// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Transport;

namespace Raft.Server.Upkeep.Migration;

/// <summary>Finds members that run below the oldest supported cluster version. They would misread what this member sends.</summary>
internal static class OlderPeers
{
    /// <summary>How a running cluster reaches the oldest supported version.</summary>
    public static string Remedy =>
        $"first run 0.9.0 on all members, without a hold, until the cluster version is {ClusterVersion.Oldest} (below 9, begin with 0.8.0)";

    /// <summary>Describes the first such member of a cluster, or returns null. Members that do not respond are ignored.</summary>
    public static async Task<string?> FindAsync(
        ulong clusterId, IReadOnlyList<string> urls, PeerOptions peers, CancellationToken cancellation)
    {
        var responses = await MemberDiscovery.QueryVersionsAsync(urls, peers with { ClusterId = clusterId }, cancellation);
        return responses
            .Where(static peer => peer.Versions.Min < ClusterVersion.Oldest)
            .Select(static peer => $"the member at {peer.Url} runs below cluster version {ClusterVersion.Oldest}")
            .FirstOrDefault();
    }
}
