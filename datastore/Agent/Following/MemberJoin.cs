// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Adds the other members to a standby without Kubernetes, as the operator would.</summary>
/// <param name="peers">The peer ports of all members.</param>
internal sealed class MemberJoin(MemberAccess peers, MemberAccess clients, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public static ulong CreateId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Whether no member has data. Each must respond, because a second import would form a second cluster.</summary>
    public async Task<bool> AreAllEmptyAsync(CancellationToken stop)
    {
        AgentException? failure = null;
        foreach (var peer in peers.Endpoints)
        {
            try
            {
                if ((await ReadIdentityAsync(peer, stop)).State == IdentityResponse.Types.State.Initialized)
                    return false;
            }
            catch (RpcException error)
            {
                failure ??= new(
                    AgentFailureReason.Interrupted,
                    $"Cannot reach {peer.Url}. {error.ToFailure().Message.TrimEnd('.')}. Start all members, and check --peer-urls and the "
                    + "other --peer flags");
            }
        }

        return failure is null ? true : throw failure;
    }

    /// <summary>Runs until each of the members is a voter, or has data of its own.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var cluster = clients.OpenAll();
        foreach (var peer in peers.Endpoints)
        {
            for (string? logged = null; ; await Task.Delay(Interval, stop))
            {
                try
                {
                    if (await AdvanceAsync(cluster, peer, stop))
                        break;
                }
                catch (RpcException error) when (!stop.IsCancellationRequested)
                {
                    if (logged != (logged = error.ToFailure().Message))
                        logger.LogInformation("Waiting for the member {Url}: {Cause}", peer.Url, logged);
                }
            }
        }
    }

    private async Task<bool> AdvanceAsync(ClusterClient cluster, AgentEndpoint peer, CancellationToken stop)
    {
        var (calls, options) = (new Cluster.ClusterClient(cluster), StandbyCluster.Options(stop));
        var list = await calls.MemberListAsync(new() { Linearizable = true }, options);
        var listed = list.Members.FirstOrDefault(member => member.PeerURLs.Any(url => new Uri(url) == new Uri(peer.Url)));
        if (listed is { IsLearner: false })
            return true;

        var isEmpty = (await ReadIdentityAsync(peer, stop)).State == IdentityResponse.Types.State.Awaiting;
        if (listed is null && isEmpty)
        {
            await calls.MemberAddAsync(new() { PeerURLs = { peer.Url.TrimEnd('/') }, IsLearner = true }, options);
        }
        else if (listed is { Name: "" } && isEmpty)
        {
            using var channel = peers.Open(peer);
            var request = new InitializeRequest { ClusterId = list.Header.ClusterId, MemberId = listed.ID, Members = { list.Members } };
            await new Bootstrap.BootstrapClient(channel).InitializeAsync(request, options);
        }
        else if (listed is not null)
        {
            await calls.MemberPromoteAsync(new() { ID = listed.ID }, options);
            logger.LogInformation("The member {Url} has joined", peer.Url);
        }

        return listed is null && !isEmpty;
    }

    private async Task<IdentityResponse> ReadIdentityAsync(AgentEndpoint peer, CancellationToken stop)
    {
        using var channel = peers.Open(peer);
        return await new Bootstrap.BootstrapClient(channel).IdentityAsync(new(), SourceCluster.Options(stop));
    }
}
