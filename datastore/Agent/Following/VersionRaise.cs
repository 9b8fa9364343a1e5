// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Raises the cluster version of a standby without Kubernetes, as the operator would. Members that await their identity do not
/// raise it themselves.
/// </summary>
/// <param name="peers">The peer ports of all members.</param>
internal sealed class VersionRaise(MemberAccess peers, StandbyCluster standby)
{
    /// <summary>Members that hold their version, or have not been upgraded, can refuse for long.</summary>
    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromMinutes(1));

    /// <summary>Runs until the standby has the latest version.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var failures = 0; peers.Endpoints.Count > 0; failures++)
        {
            foreach (var peer in peers.Endpoints)
            {
                if (await TryRaiseAsync(peer, stop))
                    return;
            }

            await Task.Delay(Backoff.GetDelay(failures), standby.Members.Time, stop);
        }
    }

    private async Task<bool> TryRaiseAsync(AgentEndpoint peer, CancellationToken stop)
    {
        try
        {
            var status = await standby.ReadAsync(stop);
            if (status.ClusterVersion >= ClusterVersion.Latest)
                return true;

            using var channel = peers.Open(peer);
            var member = new Bootstrap.BootstrapClient(channel);
            var identity = await member.IdentityAsync(new(), SourceCluster.Options(stop));
            return identity.ClusterId == status.Header.ClusterId
                && (await member.RaiseClusterVersionAsync(new(), StandbyCluster.Options(stop))).Version >= ClusterVersion.Latest;
        }
        catch (RpcException)
        {
            return false; // only the leader accepts the call
        }
    }
}
