// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Client;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Commands;

/// <summary>The members of a standby start without a member list. Without one, a member that loses its disk forms a new cluster.</summary>
internal static class MemberListAdvice
{
    public static async Task ShowAsync(CommandContext call, ClusterClient members)
    {
        var list = await ReadAsync(members, call.Stop) ?? "NAME=PEER-URL,... (see 'etcdctl member list')";
        call.Output.Say(
            "Unless the operator manages the members, replace the state 'await' in the settings of each with these lines. No restart is "
            + $"needed.\n  RAFT_INITIAL_CLUSTER={list}\n  RAFT_INITIAL_CLUSTER_STATE=existing");
    }

    private static async Task<string?> ReadAsync(ClusterClient members, CancellationToken stop)
    {
        try
        {
            var options = ClusterClient.Options.WithCancellationToken(stop);
            var listed = await members.CallAsync(member => new Cluster.ClusterClient(member).MemberListAsync(new(), options));
            var entries = listed.Members.SelectMany(static member => member.PeerURLs, static (member, url) => $"{member.Name}={url}");
            return string.Join(',', entries.Order(StringComparer.Ordinal));
        }
        catch (RpcException)
        {
            return null; // the promotion has succeeded all the same
        }
    }
}
