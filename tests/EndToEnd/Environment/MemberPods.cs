// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>Tracks a cluster's pods and keeps a connection to each member.</summary>
internal sealed class MemberPods(KubernetesAccess kubernetes, string ns, string cluster)
{
    private readonly ConcurrentDictionary<string, MemberConnection> _connections = new();
    private readonly Lock _refreshing = new();
    private ClientIdentity? _identity;
    private Task _refresh = Task.CompletedTask;
    private volatile IReadOnlyList<MemberConnection> _reachable = [];
    private long _refreshedAt;

    /// <summary>
    /// The members with ready pods, ordered by name, like the endpoints of the client Service. Returns immediately. The list is refreshed
    /// in the background and is at most about half a second old.
    /// </summary>
    public IReadOnlyList<MemberConnection> Reachable()
    {
        lock (_refreshing)
        {
            if (_refresh.IsCompleted && System.Environment.TickCount64 - _refreshedAt > 500)
            {
                _refreshedAt = System.Environment.TickCount64;
                _refresh = Task.Run(RefreshAsync);
            }
        }

        return _reachable;
    }

    /// <summary>Returns null if the cluster has the given number of healthy members, or else a description of the problem.</summary>
    public async Task<string?> GetProblemAsync(int replicas, CancellationToken stop)
    {
        await RefreshAsync();
        var members = _reachable;
        if (members.Count != replicas)
            return $"{members.Count} ready pods";
        var leaders = new HashSet<ulong>();
        foreach (var member in members)
        {
            var listed = (await member.Members.MemberListAsync(new MemberListRequest(), cancellationToken: stop)).Members;
            var voters = listed.Where(static entry => !entry.IsLearner).Select(static entry => entry.Name).Order();
            if (!voters.SequenceEqual(members.Select(static ready => ready.Name).Order()))
            {
                var names = listed.Select(static entry => entry.IsLearner ? $"{entry.Name} (learner)" : entry.Name);
                return $"{member.Name} lists {string.Join(", ", names)}";
            }

            var status = await member.Maintenance.StatusAsync(new StatusRequest(), cancellationToken: stop);
            leaders.Add(status.Leader);
        }

        return leaders.Count == 1 && !leaders.Contains(0) ? null : "the members do not follow one leader";
    }

    /// <summary>Returns the member that reports itself as the leader.</summary>
    public async Task<MemberConnection> LeaderAsync()
    {
        await RefreshAsync();
        foreach (var member in _reachable)
        {
            var status = await member.Maintenance.StatusAsync(new StatusRequest(), deadline: DateTime.UtcNow.AddSeconds(2));
            if (status.Leader == status.Header.MemberId)
                return member;
        }

        throw new InvalidOperationException($"no member of {cluster} is the leader");
    }

    public async Task<IList<V1Pod>> PodsAsync() =>
        (await kubernetes.Client.CoreV1.ListNamespacedPodAsync(ns, labelSelector: $"raft.io/cluster={cluster}")).Items;

    /// <summary>Returns the connection to a pod, even if the pod is not ready.</summary>
    public MemberConnection GetConnection(V1Pod pod) => _connections.GetOrAdd(GetIncarnation(pod), _ => Connect(pod));

    public async Task<string> NodeOfAsync(string pod) => (await kubernetes.Client.CoreV1.ReadNamespacedPodAsync(pod, ns)).Spec.NodeName;

    /// <summary>
    /// Discards all connections after the cluster has been deleted. A new cluster with the same name has different certificates.
    /// </summary>
    public void Reset()
    {
        _reachable = [];
        _identity = null;
        foreach (var incarnation in _connections.Keys)
        {
            if (_connections.TryRemove(incarnation, out var connection))
                connection.Dispose();
        }
    }

    private static bool IsReady(V1Pod pod) =>
        pod.Metadata.DeletionTimestamp is null && pod.Status?.PodIP is { Length: > 0 }
        && pod.Status.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;

    private async Task RefreshAsync()
    {
        _identity ??= ClientIdentity.From(await kubernetes.Client.CoreV1.ReadNamespacedSecretAsync($"{cluster}-client-tls", ns));
        var ready = (await PodsAsync()).Where(IsReady).OrderBy(pod => pod.Name(), StringComparer.Ordinal).ToList();
        _reachable = [.. ready.Select(GetConnection)];
    }

    // Identifies a pod's network endpoint. The value changes when the pod or its sandbox is recreated, but not when a container restarts.
    private static string GetIncarnation(V1Pod pod) => $"{pod.Uid()} {pod.Status.PodIP}";

    private MemberConnection Connect(V1Pod pod) =>
        new(pod, $"{pod.Name()}.{cluster}-peers.{ns}.svc", _identity, kubernetes.Dialer);
}
