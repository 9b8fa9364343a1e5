// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Security.Cryptography;
using Grpc.Core;
using Raft.Operator.Api;
using Raft.Operator.Effects.Members;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the member list, then the identity and status of each member.</summary>
/// <remarks>
/// The order matters. If a member is listed as started and then reports an empty data directory, it has lost its volume. In the reverse
/// order, a member that was initialized between the two requests would also appear to have lost its volume.
/// </remarks>
internal sealed class MemberObserver(MemberClients clients, LeaderWatches leaderWatches)
{
    /// <summary>Timeout for each request. A member that does not respond in time counts as unreachable in this observation.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long to wait for the first pod's member list before also sending the request to the other pods.</summary>
    private static readonly TimeSpan HedgingDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Observes the members on all pods that have an IP address.</summary>
    public async Task<(MemberList Members, ImmutableDictionary<string, MemberProbe> Probes)> ObserveAsync(
        RaftCluster cluster, IReadOnlyCollection<PodView> pods, CancellationToken cancellationToken)
    {
        if (pods.All(pod => pod.Ip is null))
        {
            return (new MemberList.Unknown("no pod has an IP address"),
                pods.ToImmutableDictionary(pod => pod.Name, _ => (MemberProbe)new MemberProbe.Unreachable("the pod has no IP address yet")));
        }

        CredentialSecrets credentials;
        try
        {
            credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
        }
        catch (StepRejectedException rejection)
        {
            return (new MemberList.Unknown(rejection.Message), ImmutableDictionary<string, MemberProbe>.Empty);
        }

        // During a recovery, each request to a dead member runs into its timeout. Without a leader, no member list is worth that.
        if (cluster.Status?.Recovery.LacksQuorum() == true)
        {
            var early = await ProbeAllAsync(cluster, pods, credentials, cancellationToken).ConfigureAwait(false);
            var byName = early.ToImmutableDictionary(each => each.Name, each => each.Probe);
            if (!byName.Values.Any(probe => probe is MemberProbe.Initialized { Status.Leader: not null }))
                return (new MemberList.Unknown("no member has a leader"), byName);
        }

        var members = await ReadMemberListAsync(cluster, pods, credentials, cancellationToken).ConfigureAwait(false);
        var probes = await ProbeAllAsync(cluster, pods, credentials, cancellationToken).ConfigureAwait(false);
        var learner = probes.FirstOrDefault(probe => IsLearner(probe.Probe, members)).Name;
        if ((learner ?? probes.FirstOrDefault(probe => IsLeader(probe.Probe)).Name) is { } watched)
        {
            var address = pods.First(pod => pod.Name == watched).Ip!;
            leaderWatches.Start(ObjectKey.Of(cluster), clients.GetOrCreate(cluster, watched, address, credentials));
        }

        return (members, probes.ToImmutableDictionary(probe => probe.Name, probe => probe.Probe));
    }

    /// <summary>Reads the member list with a hedged linearizable request, and returns the first successful response.</summary>
    public async Task<MemberList> ReadMemberListAsync(
        RaftCluster cluster, IReadOnlyCollection<PodView> pods, CredentialSecrets credentials, CancellationToken cancellationToken)
    {
        if (ClusterId.Parse(cluster.Status?.ClusterId) is not { } clusterId)
            return new MemberList.Unknown("the cluster has no ID yet");
        var problem = "no pod has an IP address";
        var candidates = pods.Where(pod => pod.Ip is not null)
            .OrderByDescending(pod => pod is { Ready: true, Terminating: false }).ThenBy(pod => pod.Ordinal).ToList();
        if (candidates.Count == 0)
            return new MemberList.Unknown(problem);

        using var otherRequests = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var first = RequestMemberListAsync(cluster, candidates[0], clusterId, credentials, otherRequests.Token);
        await ((Task)first).WaitAsync(HedgingDelay, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompleted && await first.ConfigureAwait(false) is MemberList.Known known)
            return known;

        var requests = candidates.Skip(1)
            .Select(pod => RequestMemberListAsync(cluster, pod, clusterId, credentials, otherRequests.Token)).Prepend(first).ToList();
        await foreach (var response in Task.WhenEach(requests).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var members = await response.ConfigureAwait(false);
            if (members is MemberList.Known)
            {
                await otherRequests.CancelAsync().ConfigureAwait(false);
                return members;
            }

            problem = ((MemberList.Unknown)members).Reason;
        }

        return new MemberList.Unknown(problem);
    }

    /// <summary>Whether authentication is enabled and the operator lacks the root role. Returns false if this is unknown.</summary>
    public async Task<bool> IsAccessDeniedAsync(RaftCluster cluster, ClusterObservation observation, CancellationToken cancellationToken)
    {
        var leader = observation.Pods.FirstOrDefault(pod => observation.Probes.TryGetValue(pod.Name, out var probe) && IsLeader(probe));
        if (leader is null)
            return false;
        try
        {
            var credentials = await clients.ReadCredentialsAsync(cluster, cancellationToken).ConfigureAwait(false);
            await clients.GetOrCreate(cluster, leader.Name, leader.Ip!, credentials).Maintenance.AlarmAsync(
                new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get },
                deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: cancellationToken).ConfigureAwait(false);
            return false;
        }
        catch (Exception error) when (IsUnreachable(error))
        {
            // As in etcd, the errors for a missing or unknown user can be recognized only by their message.
            return error is RpcException { Status: var status }
                && (status.StatusCode == StatusCode.PermissionDenied || status.Detail.Contains("user name", StringComparison.Ordinal));
        }
    }

    private async Task<MemberList> RequestMemberListAsync(
        RaftCluster cluster, PodView pod, ClusterId clusterId, CredentialSecrets credentials, CancellationToken cancellationToken)
    {
        try
        {
            var response = await clients.GetOrCreate(cluster, pod.Name, pod.Ip!, credentials).Cluster.MemberListAsync(
                new MemberListRequest { Linearizable = true },
                deadline: DateTime.UtcNow + RequestTimeout,
                cancellationToken: cancellationToken).ConfigureAwait(false);
            return response.Header?.ClusterId == clusterId.Value
                ? new MemberList.Known([.. response.Members.Select(
                    member => new ListedMember(new MemberId(member.ID), member.Name, [.. member.PeerURLs], member.IsLearner))])
                : new MemberList.Unknown($"{pod.Name} belongs to cluster {new ClusterId(response.Header?.ClusterId ?? 0)}");
        }
        catch (Exception error) when (IsUnreachable(error))
        {
            return new MemberList.Unknown($"{pod.Name}: {CallFailure.Describe(error)}");
        }
    }

    private Task<(string Name, MemberProbe Probe)[]> ProbeAllAsync(
        RaftCluster cluster, IEnumerable<PodView> pods, CredentialSecrets credentials, CancellationToken cancellationToken) =>
        Task.WhenAll(pods.Select(async pod =>
            (pod.Name, await ProbeAsync(cluster, pod, credentials, cancellationToken).ConfigureAwait(false))));

    private async Task<MemberProbe> ProbeAsync(
        RaftCluster cluster, PodView pod, CredentialSecrets credentials, CancellationToken cancellationToken)
    {
        if (pod.Ip is null)
            return new MemberProbe.Unreachable("the pod has no IP address yet");
        try
        {
            var client = clients.GetOrCreate(cluster, pod.Name, pod.Ip, credentials);
            return await MemberProber.ProbeAsync(client, new(null, DateTime.UtcNow + RequestTimeout, cancellationToken))
                .ConfigureAwait(false);
        }
        catch (Exception error) when (IsUnreachable(error))
        {
            return new MemberProbe.Unreachable(CallFailure.Describe(error));
        }
    }

    private static bool IsLeader(MemberProbe probe) =>
        probe is MemberProbe.Initialized { Status.Leader: { } leader } initialized && leader == initialized.MemberId;

    private static bool IsLearner(MemberProbe probe, MemberList members) => probe is MemberProbe.Initialized { MemberId: var id }
        && members is MemberList.Known known && known.Members.Any(member => member.IsLearner && member.Id == id);

    // Invalid credentials or an untrusted server mark only this member as unreachable; they do not fail the whole observation.
    private static bool IsUnreachable(Exception error) =>
        error is RpcException or HttpRequestException or IOException or CryptographicException or ObjectDisposedException;
}
