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
/// <param name="clusterId">The cluster that one of the members belongs to. A cluster that none belongs to is never changed.</param>
internal sealed class MemberJoin(MemberAccess peers, ulong clusterId, StandbyCluster standby, ILogger logger)
{
    private static readonly TimeSpan DelayMax = TimeSpan.FromMilliseconds(500);

    private ulong _clusterId = clusterId;

    public static ulong CreateId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public static AgentException OtherCluster(ulong id) => new(
        AgentFailureReason.InvalidTask,
        $"--endpoints or ETCDCTL_ENDPOINTS leads to the cluster {id:x}, to which no member at --peer-urls belongs. It was not changed.");

    /// <summary>Asks the members. If none has data, each must respond, because a second import would form a second cluster.</summary>
    public static async Task<List<IdentityResponse>> ReadIdentitiesAsync(MemberAccess peers, CancellationToken stop)
    {
        var reads = peers.Endpoints.Select(peer => ReadIdentityAsync(peers, peer, stop)).ToList();
        await ((Task)Task.WhenAll(reads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        List<IdentityResponse> found = [.. await Task.WhenAll(reads.Where(static read => read.IsCompletedSuccessfully))];
        var failed = reads.FindIndex(static read => !read.IsCompletedSuccessfully);
        return failed < 0 || found.Exists(static member => member.ClusterId != 0)
            ? found
            : throw new AgentException(
                AgentFailureReason.Interrupted,
                $"Cannot reach {peers.Endpoints[failed].Url}. {reads[failed].Exception?.InnerException?.ToFailure().Message.TrimEnd('.')}. "
                + "Start all members, and check --peer-urls and the other --peer flags");
    }

    /// <summary>Runs until each of the members is a voter, or has data of its own.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        foreach (var peer in peers.Endpoints)
        {
            string? logged = null;
            var retry = new Retry
            {
                Applies = static error => error is RpcException,
                DelayMax = DelayMax,
                OnFailure = Log,
                Time = standby.Members.Time,
            };
            for (var isDone = false; !isDone;)
                isDone = await retry.RunAsync(() => AdvanceAsync(peer, stop), stop);

            void Log(Exception error)
            {
                var cause = error.ToFailure().Message;
                if (cause != logged)
                    logger.LogInformation("Waiting for the member {Url}: {Cause}", peer.Url, cause);
                logged = cause;
            }
        }
    }

    /// <summary>Takes the next step. Returns whether none remains.</summary>
    private async Task<bool> AdvanceAsync(AgentEndpoint peer, CancellationToken stop)
    {
        // All requests go to the member whose cluster ID has been checked.
        await standby.ReadAsync(stop);
        var (calls, options) = (new Cluster.ClusterClient(standby.Members.Current), StandbyCluster.Options(stop));
        var list = await calls.MemberListAsync(new() { Linearizable = true }, options);

        // A forced recovery changes the ID, and the survivor then has the new one.
        var id = list.Header.ClusterId;
        if (id != _clusterId && !(await ReadIdentitiesAsync(peers, stop)).Exists(member => member.ClusterId == id))
            throw OtherCluster(id);
        _clusterId = id;

        var listed = list.Members.FirstOrDefault(member => member.PeerURLs.Any(url => new Uri(url) == new Uri(peer.Url)));
        if (listed is { IsLearner: false })
            return true;

        var isEmpty = (await ReadIdentityAsync(peers, peer, stop)).State == IdentityResponse.Types.State.Awaiting;
        if (listed is null && isEmpty)
        {
            await calls.MemberAddAsync(new() { PeerURLs = { peer.Url.TrimEnd('/') }, IsLearner = true }, options);
        }
        else if (listed is { Name: "" } && isEmpty)
        {
            using var channel = peers.Open(peer);
            var request = new InitializeRequest { ClusterId = id, MemberId = listed.ID, Members = { list.Members } };
            await new Bootstrap.BootstrapClient(channel).InitializeAsync(request, options);
        }
        else if (listed is not null)
        {
            await calls.MemberPromoteAsync(new() { ID = listed.ID }, options);
            logger.LogInformation("The member {Url} has joined", peer.Url);
        }

        return listed is null && !isEmpty;
    }

    private static async Task<IdentityResponse> ReadIdentityAsync(MemberAccess peers, AgentEndpoint peer, CancellationToken stop)
    {
        using var channel = peers.Open(peer);
        return await new Bootstrap.BootstrapClient(channel).IdentityAsync(new(), SourceCluster.Options(stop));
    }
}
