// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;

namespace Raft.Operator.Planning.Observation;

/// <summary>The observed state of one RaftCluster.</summary>
/// <remarks>
/// Unknown state is represented explicitly (<see cref="MemberProbe.Unreachable"/>, <see cref="MemberList.Unknown"/>), so that it is never
/// mistaken for a healthy or a missing member. If the API server is unreachable, no observation is produced.
/// </remarks>
internal sealed record ClusterObservation
{
    public V1StatefulSet? StatefulSet { get; init; }

    public ImmutableArray<PodView> Pods { get; init; } = [];

    /// <summary>The PVCs, including those of removed members.</summary>
    public ImmutableArray<VolumeView> Volumes { get; init; } = [];

    /// <summary>PVCs that new pods would mount, but that were not created for a RaftCluster with this name.</summary>
    public ImmutableArray<Ownership> ForeignClaims { get; init; } = [];

    public BootstrapView Bootstrap { get; init; } = BootstrapView.None;

    /// <summary>The result of querying each pod for its identity, keyed by pod name.</summary>
    public ImmutableDictionary<string, MemberProbe> Probes { get; init; } = ImmutableDictionary<string, MemberProbe>.Empty;

    public MemberList Members { get; init; } = new MemberList.Unknown("no member has been queried");

    /// <summary>
    /// The existing Services, ServiceAccount and PodDisruptionBudget, looked up by name. The cluster does not necessarily own them.
    /// </summary>
    /// <remarks>
    /// The caches hold only objects with the cluster label. Therefore, a live read must confirm that an object does not exist. The same
    /// applies to <see cref="StatefulSet"/> and <see cref="Secrets"/>.
    /// </remarks>
    public ImmutableArray<IKubernetesObject<V1ObjectMeta>> Objects { get; init; } = [];

    /// <summary>The existing certificate Secrets, looked up by name. The cluster does not necessarily own them.</summary>
    public ImmutableArray<SecretView> Secrets { get; init; } = [];

    public ClusterBackups Backups { get; init; } = ClusterBackups.None;

    /// <summary>The other clusters in the namespace that have been promoted, or that <c>spec.bootstrap.follow</c> seems to name.</summary>
    public ImmutableArray<Neighbor> Neighbors { get; init; } = [];

    public FreezeRecord? Freeze { get; init; }

    /// <summary>All nodes, or none if the operator may not list them.</summary>
    public ImmutableArray<NodeView> Nodes { get; init; } = [];

    /// <summary>The warning events that explain why a pod is missing or does not start, by ordinal.</summary>
    public ImmutableDictionary<int, string> Warnings { get; init; } = ImmutableDictionary<int, string>.Empty;

    /// <summary>Why the API server has rejected a dry run of a pod with the StatefulSet's template, or null.</summary>
    public string? PodRejection { get; init; }

    /// <summary>The lost nodes, by the ordinals of their members.</summary>
    public ImmutableDictionary<int, OutageView> Outages { get; init; } = ImmutableDictionary<int, OutageView>.Empty;

    /// <summary>The latest comparison of a canary's data, or null if this operator has started none.</summary>
    public CanaryComparison? Comparison { get; init; }

    public InPlaceView InPlace { get; init; } = new();

    public VolumeTrialView VolumeTrial { get; init; } = new();

    public KubernetesFeatures Features { get; init; } = new();

    /// <summary>Whether the operator-wide limit on concurrent rolling updates allows this cluster to start its update.</summary>
    public bool CanStartRollout { get; init; } = true;

    /// <summary>
    /// Random IDs to use if this reconciliation bootstraps the cluster. They are generated outside the planner, which must be
    /// deterministic.
    /// </summary>
    public FreshIdentity FreshIdentity { get; init; } = new(new ClusterId(1), new MemberId(1));

    /// <summary>The StatefulSet's desired replica count, or 0 if the StatefulSet does not exist.</summary>
    public int StatefulSetReplicas => StatefulSet?.Spec?.Replicas ?? 0;
}

internal sealed record FreshIdentity(ClusterId ClusterId, MemberId MemberId);
