// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Operator.Effects.Execution;

/// <summary>
/// Changes the membership, transfers leadership and disarms alarms. Membership changes are idempotent because they read the member list
/// first: if the response to an earlier attempt was lost, the list shows that the change has already been made.
/// </summary>
/// <remarks>
/// Pod addresses come from the cache. At worst, a stale address causes a request to fail: a member list is accepted only if its cluster ID
/// matches, and a leadership transfer names its target by member ID.
/// </remarks>
internal sealed class MembershipExecutor(MemberClients clients, MemberObserver observer, IObjectReader objects)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns the current members.</summary>
    /// <exception cref="StepRejectedException">No member can serve a linearizable read.</exception>
    public async Task<ImmutableArray<ListedMember>> ReadMemberListAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        var (_, members) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        return members;
    }

    /// <summary>Sets the identity of an uninitialized member. Succeeds if the member already has this identity.</summary>
    public async Task InitializeAsync(RaftCluster cluster, Step.InitializeMember step, string address, CancellationToken cancellationToken)
    {
        var request = new InitializeRequest
        {
            ClusterId = step.ClusterId.Value,
            MemberId = step.MemberId.Value,
            FormNewCluster = step.FormNewCluster,
        };
        if (!step.FormNewCluster)
        {
            var members = await ReadMemberListAsync(cluster, cancellationToken).ConfigureAwait(false);
            if (members.All(member => member.Id != step.MemberId))
                throw new StepRejectedException($"the member list does not contain member {step.MemberId}");
            request.Members.AddRange(members.Select(ToMessage));
        }

        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        using var client = MemberClients.CreateForPeerPort(cluster, step.Pod, address, credentials);
        await client.Bootstrap.InitializeAsync(
            request, deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Makes the survivor the only voter of a new cluster. The survivor rejects the request unless it is in the approved state.
    /// </summary>
    public async Task ForceNewClusterAsync(
        RaftCluster cluster, RecoverySurvivor survivor, string address, ClusterId clusterId, MemberId memberId,
        CancellationToken cancellationToken)
    {
        var request = new ForceNewClusterRequest
        {
            ClusterId = ClusterId.Parse(survivor.ClusterId)!.Value.Value,
            MemberId = MemberId.Parse(survivor.MemberId)!.Value.Value,
            LastLogTerm = (ulong)survivor.LastLogTerm,
            LastLogIndex = (ulong)survivor.LastLogIndex,
            NewClusterId = clusterId.Value,
            NewMemberId = memberId.Value,
            Jumps = true,
        };
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        using var client = MemberClients.CreateForPeerPort(cluster, survivor.Name, address, credentials);
        await client.Bootstrap.ForceNewClusterAsync(
            request, deadline: DateTime.UtcNow + RestartTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Adds a learner, unless a member with the same peer URL already exists.</summary>
    public async Task AddLearnerAsync(RaftCluster cluster, Step.AddLearner step, CancellationToken cancellationToken)
    {
        var (client, members) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (members.Any(member => member.PeerUrls.Contains(step.PeerUrl)))
            return;
        await client.Cluster.MemberAddAsync(
            new MemberAddRequest { PeerURLs = { step.PeerUrl }, IsLearner = true },
            deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Promotes a learner, unless it is already a voter.</summary>
    public async Task PromoteAsync(RaftCluster cluster, Step.PromoteLearner step, CancellationToken cancellationToken)
    {
        var (client, members) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (members.FirstOrDefault(member => member.Id == step.MemberId) is not { IsLearner: true })
            return;
        await client.Cluster.MemberPromoteAsync(
            new MemberPromoteRequest { ID = step.MemberId.Value },
            deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    public async Task DrainAsync(RaftCluster cluster, PodView pod, bool closesConnections, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        using var client = MemberClients.CreateForPeerPort(cluster, pod.Name, pod.Ip!, credentials);
        await client.Bootstrap.DrainAsync(
            new DrainRequest { CloseConnections = closesConnections },
            deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Removes a member, unless it has already been removed.</summary>
    public async Task RemoveAsync(RaftCluster cluster, Step.RemoveMember step, CancellationToken cancellationToken)
    {
        if (step.Drained is { } pod)
            await DrainAsync(cluster, pod, closesConnections: true, cancellationToken).ConfigureAwait(false);
        var (client, members) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        if (members.All(member => member.Id != step.MemberId))
            return;
        try
        {
            await client.Cluster.MemberRemoveAsync(
                new MemberRemoveRequest { ID = step.MemberId.Value },
                deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
        }
    }

    /// <summary>Transfers leadership. Only the leader accepts this request.</summary>
    public async Task MoveLeaderAsync(RaftCluster cluster, Step.MoveLeader step, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        var pods = await PodReader.ReadAsync(ClusterNames.Of(cluster), objects, cancellationToken).ConfigureAwait(false);
        if (pods.FirstOrDefault(pod => pod.Name == step.FromPod)?.Ip is not { } address)
            throw new StepRejectedException($"pod {step.FromPod} has no IP address");
        await clients.GetOrCreate(cluster, step.FromPod, address, credentials).Maintenance.MoveLeaderAsync(
            new MoveLeaderRequest { TargetID = step.To.Value },
            deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    public async Task ChangeStandbyAsync(RaftCluster cluster, StandbyChange change, CancellationToken cancellationToken)
    {
        var (client, _) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        await client.Standby.ChangeAsync(change, deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Disarms the NOSPACE alarms of all members.</summary>
    public Task DisarmNoSpaceAlarmAsync(RaftCluster cluster, CancellationToken cancellationToken) =>
        DisarmAsync(cluster, AlarmType.Nospace, (_, _) => true, cancellationToken);

    /// <summary>Disarms the CORRUPT alarms of members that have been removed.</summary>
    public Task DisarmCorruptAlarmAsync(RaftCluster cluster, CancellationToken cancellationToken) => DisarmAsync(
        cluster, AlarmType.Corrupt, (alarm, members) => alarm.MemberID != 0 && members.All(member => member.Id.Value != alarm.MemberID),
        cancellationToken);

    private async Task DisarmAsync(
        RaftCluster cluster, AlarmType type, Func<AlarmMember, ImmutableArray<ListedMember>, bool> canEnd, CancellationToken cancellationToken)
    {
        var (client, members) = await ConnectAsync(cluster, cancellationToken).ConfigureAwait(false);
        var active = await client.Maintenance.AlarmAsync(
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get, Alarm = type },
            deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
        foreach (var alarm in active.Alarms.Where(alarm => canEnd(alarm, members)))
        {
            await client.Maintenance.AlarmAsync(
                new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = type, MemberID = alarm.MemberID },
                deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Finds a member that can reach the leader, and returns that member along with the current member list.</summary>
    private async Task<(MemberClient Client, ImmutableArray<ListedMember> Members)> ConnectAsync(
        RaftCluster cluster, CancellationToken cancellationToken)
    {
        var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        var pods = await PodReader.ReadAsync(ClusterNames.Of(cluster), objects, cancellationToken).ConfigureAwait(false);
        var problem = "no pod has an IP address";
        var candidates = pods.Where(pod => pod is { Ip: not null, Terminating: false });
        foreach (var pod in candidates.OrderByDescending(pod => pod.Ready).ThenBy(pod => pod.Ordinal))
        {
            var members = await observer.ReadMemberListAsync(cluster, [pod], credentials, cancellationToken).ConfigureAwait(false);
            if (members is MemberList.Known known)
                return (clients.GetOrCreate(cluster, pod.Name, pod.Ip!, credentials), known.Members);
            problem = ((MemberList.Unknown)members).Reason;
        }

        throw new StepRejectedException($"the member list is unavailable: {problem}");
    }

    private static Member ToMessage(ListedMember member)
    {
        var message = new Member { ID = member.Id.Value, Name = member.Name, IsLearner = member.IsLearner };
        message.PeerURLs.AddRange(member.PeerUrls);
        return message;
    }
}
