// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>A StatefulSet ordinal together with its pod, its volume and its entry in the member list.</summary>
internal sealed record MemberSlot
{
    /// <summary>Maximum number of applied entries by which a member may trail the leader and still be considered caught up.</summary>
    public const ulong LagMax = 5000;

    /// <summary>Time after which a pod that is not ready counts as stuck.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    public required int Ordinal { get; init; }

    /// <summary>Name of the pod and of the member.</summary>
    public required string Name { get; init; }

    public PodView? Pod { get; init; }

    public VolumeView? Volume { get; init; }

    /// <summary>The result of querying the pod for its identity.</summary>
    public required MemberProbe Probe { get; init; }

    /// <summary>The entry in the member list, or null if the list has no entry for this slot or is unknown.</summary>
    public ListedMember? Member { get; init; }

    /// <inheritdoc cref="ClusterObservation.Warnings"/>
    public string? Warning { get; init; }

    /// <summary>Why the pod does not run, with the remedy, or null if Kubernetes reports no problem.</summary>
    public string? Trouble => this switch
    {
        { Warning: { } warning } => warning,
        { IsProvisioning: true } => null,
        { Pod.IsKeptOffByCordon: true, Volume.IsLocal: true } => PodTrouble.CordonedNode,
        _ => Pod?.Explanation ?? Pod?.Problem,
    };

    /// <summary>Whether a new pod waits for its volume. It is normal for Kubernetes to report such a pod as unschedulable.</summary>
    public bool IsProvisioning { get; init; }

    /// <summary>The <see cref="Trouble"/>, or else a normal reason why the pod does not run yet.</summary>
    public string? Delay => Trouble
        ?? (IsProvisioning ? "its volume is being provisioned" : null)
        ?? (Pod is { IsRestoringFiles: true } ? "Velero is restoring its files; if that has failed, delete the pod" : null);

    public bool IsLeader { get; init; }

    /// <summary>
    /// Whether the pod runs the member that the member list assigns to this slot, and that member follows the current leader.
    /// </summary>
    public bool FollowsLeader { get; init; }

    /// <summary>Whether a CORRUPT alarm applies to the member. An alarm without a member ID applies to all members.</summary>
    public bool IsCorrupt { get; init; }

    public bool Serving => FollowsLeader && !IsCorrupt;

    /// <summary>Whether the member counts for the quorum. It need not be ready for that.</summary>
    public bool Votes => IsVoter && (Working || (FollowsLeader && Pod is { Terminating: false } && Ailment?.StopsLog != true));

    /// <summary>Whether the member is running with a damaged store. It would not start again after a restart.</summary>
    public bool HasDamagedStore => Ailment?.IsDamage == true;

    public bool CaughtUp { get; init; }

    /// <summary>If the member is <see cref="Serving"/>, the entries that the leader has applied and it has not.</summary>
    public long RemainingEntries { get; init; }

    /// <summary>The bytes that remain of a snapshot transfer to the member, or null if there is none.</summary>
    public long? RemainingBytes { get; init; }

    public bool IsVoter => Member is { IsLearner: false };

    /// <summary>The ailment that the member reports, or else the leader.</summary>
    public AilmentReport? Ailment { get; init; }

    /// <summary>Whether the member can serve clients. It may still be sick, for example slow.</summary>
    public bool Working => Serving && IsReady && Pod is { Terminating: false };

    /// <summary>Whether the pod is ready, or stays out of the client Service only because its member is joining or leaving.</summary>
    public bool IsReady =>
        Pod is { Ready: true } || (ReportsReady && (!IsVoter || Identity!.Status!.DrainingFor is not null || AwaitsFirstProbe));

    /// <summary>
    /// Whether the pod is the first one on its volume, and has never been ready. A learner fails the probe, so this lasts until the first
    /// probe after its promotion.
    /// </summary>
    private bool AwaitsFirstProbe => Pod is { } pod && (pod.ReadyChangedAt ?? pod.CreatedAt) - pod.CreatedAt < StartTimeout
        && (Volume?.CreatedAt - pod.CreatedAt)?.Duration() < TimeSpan.FromSeconds(5);

    /// <summary>Whether the member itself is ready. Kubernetes may not have probed it yet.</summary>
    public bool ReportsReady => Identity?.Status?.IsReady == true && Pod is { Problem: null, Terminating: false };

    /// <summary>Whether the member is a healthy voter that has caught up.</summary>
    public bool IsCurrent => IsVoter && Healthy && CaughtUp;

    public bool Healthy => Working && Ailment is null;

    /// <summary>Whether the pod is running with an empty data directory and waiting for an identity.</summary>
    public bool AwaitsIdentity => Probe is MemberProbe.Uninitialized && Pod is { Terminating: false };

    /// <summary>The identity in the data directory, or null if there is none or the pod has not responded.</summary>
    public MemberProbe.Initialized? Identity => Probe as MemberProbe.Initialized;

    /// <summary>The result of verifying the current pod as a canary, or null if it has not been verified.</summary>
    public CanaryVerdict? Verdict =>
        Volume?.Verification?.Split(' ') is [var pod, var text] && pod == Pod?.Uid && Enum.TryParse<CanaryVerdict>(text, out var verdict)
            ? verdict
            : null;

    /// <summary>Whether Kubernetes cannot create the pod, or the pod has a problem and has not been ready for the given time.</summary>
    public bool IsStuckAt(DateTimeOffset now, TimeSpan? timeout = null) => Trouble is not null && (Pod is null
        || (Pod is { Ready: false, Terminating: false } && now - (Pod.ReadyChangedAt ?? Pod.CreatedAt) >= (timeout ?? StartTimeout)));

    /// <summary>
    /// Whether the volume is known to hold no member data. If the pod is unreachable, the value is true only if the PVC is missing or was
    /// created for this RaftCluster and never assigned to a member.
    /// </summary>
    public bool IsUninitialized(string clusterUid) => Probe switch
    {
        MemberProbe.Uninitialized => true,
        MemberProbe.Initialized => false,
        _ => Volume is null || (Volume.MemberId is null && Volume.ClusterUid == clusterUid),
    };
}
