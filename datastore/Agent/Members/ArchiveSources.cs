// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Members;

/// <summary>The members from which the agent can read the state and the log of one cluster.</summary>
internal sealed class ArchiveSources(MemberAccess access, ClusterLocation cluster, ILogger logger)
{
    public int Count { get; } = access.Endpoints.Count > 0
        ? access.Endpoints.Count
        : throw new AgentException(AgentFailureReason.InvalidTask, "The task must name at least one member.");

    /// <summary>Returns the member for an attempt. Consecutive attempts rotate through the members.</summary>
    public AgentEndpoint this[int attempt] => access.Endpoints[attempt % Count];

    /// <summary>Returns a committed entry, or null if the member has compacted it.</summary>
    public static async Task<RaftEntry?> ReadEntryAsync(Archive.ArchiveClient member, ulong index, CallOptions options)
    {
        using var call = member.Follow(new() { StartIndex = index }, options);
        try
        {
            return await call.ResponseStream.ReadAllAsync().SelectMany(static message => message.Entries).FirstOrDefaultAsync();
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.OutOfRange)
        {
            return null;
        }
    }

    public GrpcChannel Connect(int attempt) => access.Open(this[attempt]);

    /// <summary>Rejects a member of another cluster. After a recovery, the same address serves a new cluster ID.</summary>
    public void CheckClusterId(ulong clusterId) => CheckClusterId(cluster, clusterId);

    /// <inheritdoc cref="CheckClusterId(ulong)"/>
    public static void CheckClusterId(ClusterLocation cluster, ulong clusterId)
    {
        if (clusterId.ToString("x", CultureInfo.InvariantCulture) != cluster.GetIdOfMembers())
        {
            throw new AgentException(
                AgentFailureReason.MemberRejected, $"The member belongs to cluster {clusterId:x}, expected {cluster.ClusterId}.");
        }
    }

    /// <summary>Returns the hashes of the first member that provides them, or null if all attempts fail.</summary>
    /// <param name="revision">The revision to hash, or 0 for the complete current state.</param>
    public async Task<PositionResponse?> TryHashAsync(IEnumerable<int> attempts, long revision, CancellationToken cancellationToken)
    {
        foreach (var attempt in attempts)
        {
            try
            {
                using var channel = Connect(attempt);
                var position = await new Archive.ArchiveClient(channel).PositionAsync(
                    new PositionRequest { Hash = true, Revision = revision }, cancellationToken: cancellationToken);
                CheckClusterId(position.ClusterId);
                return position;
            }
            catch (Exception error) when (error.IsMemberFailure() && !cancellationToken.IsCancellationRequested)
            {
                logger.LogWarning("Member {Member} did not report its hashes: {Error}", this[attempt].Name, error.ToFailure().Message);
            }
        }

        return null;
    }
}
