// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Combines the desired state with the observation. This view is the input to all rules and to the status computation.</summary>
internal sealed class ClusterView
{
    /// <summary>The reason of the conditions while <see cref="IsWaking"/> holds.</summary>
    public const string Waking = Phases.Waking;

    /// <summary>The reason of the condition Hibernated until the last pod has stopped.</summary>
    public const string Stopping = "Stopping";

    private readonly string? _restartRequest;

    public ClusterView(DesiredState desired, ClusterObservation observation, DateTimeOffset now, StepHistory? history = null)
    {
        Desired = desired;
        Observation = observation;
        Now = now;
        Status = desired.Cluster.Status ?? new RaftClusterStatus();
        ClusterId = Planning.ClusterId.Parse(Status.ClusterId);
        MembersKnown = observation.Members is MemberList.Known;
        Members = observation.Members is MemberList.Known known ? known.Members : [];
        Slots = SlotMatcher.Match(desired, observation, Members, ClusterId);
        Leader = Slots.FirstOrDefault(slot => slot.IsLeader);
        Deferred = new DeferredSteps(history ?? StepHistory.Empty, now);
        Upgrade = new UpgradeView(desired.Cluster, observation, Slots);
        _restartRequest = RestartRequest.FindLatest(desired.Cluster, observation, now);
        Secrets = new SecretSwitch(this);
        Move = new VolumeMove(this);
        Growth = new ClusterGrowth(this);
    }

    public DesiredState Desired { get; }

    public ClusterObservation Observation { get; }

    public DateTimeOffset Now { get; }

    /// <summary>The status before this reconciliation.</summary>
    public RaftClusterStatus Status { get; }

    /// <summary>The recorded cluster ID, or null if none has been recorded yet.</summary>
    public ClusterId? ClusterId { get; }

    /// <summary>Whether this cluster had the given ID before a recovery assigned it a new ID.</summary>
    public bool IsFormerCluster(ClusterId id) => Status.FormerClusterIds?.Contains(id.ToString()) == true;

    /// <summary>
    /// The former cluster IDs with which no member may start. The survivor's cluster ID is excluded until the new cluster has been formed,
    /// because the survivor must be able to restart with its data, and because the recovery can still be abandoned.
    /// </summary>
    public IReadOnlyList<string> FencedClusterIds =>
        Status.Recovery is { State: RecoveryStates.Fencing or RecoveryStates.Reforming, Survivor: { } survivor }
        && !Slots.Any(slot => slot.Name == survivor.Name && (slot.Identity?.ClusterId == ClusterId || slot.Volume?.ClusterId == ClusterId))
            ? [.. (Status.FormerClusterIds ?? []).Where(id => id != survivor.ClusterId)]
            : [.. Status.FormerClusterIds ?? []];

    /// <summary>Whether the cluster has been bootstrapped. A cluster is never bootstrapped twice.</summary>
    public bool Bootstrapped => Status.Bootstrapped == true;

    /// <inheritdoc cref="SlotMatcher.Match"/>
    public ImmutableArray<MemberSlot> Slots { get; }

    /// <summary>Whether <see cref="Members"/> was obtained from a successful linearizable read.</summary>
    public bool MembersKnown { get; }

    /// <summary>The member list, or an empty list if it is unknown.</summary>
    public ImmutableArray<ListedMember> Members { get; }

    public int VoterCount => Members.Count(member => !member.IsLearner);

    public MemberSlot? Leader { get; }

    public DeferredSteps Deferred { get; }

    public UpgradeView Upgrade { get; }

    public SecretSwitch Secrets { get; }

    public VolumeMove Move { get; }

    public ClusterGrowth Growth { get; }

    /// <summary>Needs a valid spec.</summary>
    public TemplateRelease Release => field ??= new(this);

    /// <summary>The number of members that the cluster should have now, including the temporary member of a move.</summary>
    public int Size => Growth.Size;

    /// <summary><c>spec.replicas</c>, without the pods that have been withdrawn.</summary>
    public int Replicas => Math.Min(Desired.Replicas, Size);

    /// <summary>Whether the pods have been stopped because of <c>spec.hibernated</c>.</summary>
    public bool IsParked => Desired.Cluster.Spec.Hibernated == true
        && (Observation.StatefulSet is null ? Observation.Pods.IsEmpty : StatefulSetReplicas == 0);

    /// <summary>Whether the cluster has been parked, and has not had a quorum since.</summary>
    public bool IsWaking => !IsParked && Bootstrapped && !HasQuorum && Status.Conditions?.Any(
        one => one is { Type: ConditionTypes.Hibernated, Reason: Stopping or Phases.Hibernated or Waking }) == true;

    /// <summary>Whether a waking cluster still lacks pods. They get their former template.</summary>
    public bool IsStartingPods => IsWaking && Observation.Warnings.IsEmpty && Observation.Pods.Length < Math.Max(1, StatefulSetReplicas);

    /// <summary>Why Kubernetes would reject a pod with the current template, or null.</summary>
    public string? PodRejection => Observation.PodRejection is { } cause && HasCurrentTemplate ? cause : null;

    /// <summary>Whether new pods get the current template.</summary>
    public bool HasCurrentTemplate =>
        Desired.Problems.Count == 0 && TemplateHash.Of(Observation.StatefulSet?.Spec?.Template) == TemplateHash.Of(Release.Template);

    /// <summary>Whether the cluster rejects writes that add data.</summary>
    public bool HasNoSpaceAlarm => Leader?.Identity?.Status?.HasNoSpaceAlarm == true;

    /// <inheritdoc cref="MemberReport.AreVolumesFull"/>
    public bool AreVolumesFull => Leader?.Identity?.Status?.AreVolumesFull == true;

    /// <summary>The leader's report. Null without a leader, and in an ordinary cluster.</summary>
    public StandbyView? Standby => Leader?.Identity?.Status?.Standby;

    /// <summary>The leader's report or, without a leader, the last one.</summary>
    public FollowStatus? StandbyStatus => Leader is null ? Status.Standby : Standby?.Status;

    /// <summary>The agent of a standby starts during the import, so that it takes over before the source can compact.</summary>
    public bool NeedsFollowAgent => Desired.Cluster.Spec.Bootstrap?.Follow is not null
        && (StandbyStatus.IsStandby() || (!Bootstrapped && ClusterId is not null)
            || (Leader is null && Status.Standby is null && OwnFollowAgent is not null));

    public AgentDeploymentView? OwnFollowAgent =>
        Observation.Bootstrap.FollowAgent is { } agent && agent.OwnerUid == Desired.Uid ? agent : null;

    /// <inheritdoc cref="MemberReport.CorruptMembers"/>
    public IEnumerable<MemberId?> CorruptMembers => Leader?.Identity?.Status?.CorruptMembers ?? [];

    public int HealthyVoters => Slots.Count(slot => slot is { IsVoter: true, Healthy: true });

    /// <summary>Whether all desired members are healthy voters that have caught up.</summary>
    public bool IsComplete =>
        Slots.All(slot => slot.Ordinal >= Replicas || slot is { IsVoter: true, Healthy: true, CaughtUp: true });

    public bool HasQuorum =>
        MembersKnown && Leader is not null && Slots.Count(slot => slot is { IsVoter: true, Working: true }) >= Quorum.Size(VoterCount);

    /// <summary>The StatefulSet's desired replica count.</summary>
    public int StatefulSetReplicas => Observation.StatefulSetReplicas;

    /// <summary>The desired pod template, including requested restarts.</summary>
    public V1PodTemplateSpec Template => TemplateWith(Upgrade.Image);

    public string? DesiredHash => TemplateHash.Of(Template);

    /// <summary>Whether all members are healthy with the desired template.</summary>
    public bool IsRolledOut =>
        Desired.Problems.Count == 0 && IsComplete && Slots.All(slot => slot.Pod is null || slot.Pod.TemplateHash == DesiredHash);

    /// <summary>Whether a rolling update may proceed: either it is already in progress, or the rollout limit allows it to start.</summary>
    public bool CanUpdatePods => Observation.CanStartRollout || Rollout.IsActive(Status);

    public V1PodTemplateSpec TemplateWith(string? image) => Desired.TemplateRestartedAt(_restartRequest, image);

    public MemberSlot? FindSlot(int ordinal) => Slots.FirstOrDefault(slot => slot.Ordinal == ordinal);

    /// <summary>Whether the pod was created from an outdated template.</summary>
    public bool IsOutdated(MemberSlot slot) => Release.IsOutdated(slot);

    /// <summary>
    /// Whether the volume contains the data of a member that has been removed. While the member list is unknown, the members in the
    /// previous status count as current.
    /// </summary>
    public bool HasStaleVolume(MemberSlot slot) => slot.Volume?.MemberId is { } id
        && (MembersKnown
            ? Members.All(member => member.Id != id)
            : Status.Members is { } previous && previous.Any(member => member.Id is not null)
                && previous.All(member => member.Id != id.ToString()));

    /// <summary>Whether the cluster has a quorum and would keep it if this voter were removed.</summary>
    public bool CanRemove(MemberSlot voter) =>
        HasQuorum && VoterCount > 1 && HealthyVotersWithout(voter) >= Quorum.Size(VoterCount - 1);

    /// <summary>Whether the cluster has a quorum and would keep it while this voter restarts.</summary>
    public bool CanRestart(MemberSlot voter) => HasQuorum && HealthyVotersWithout(voter) >= Quorum.Size(VoterCount);

    /// <summary>Returns the number of healthy voters other than the given one.</summary>
    public int HealthyVotersWithout(MemberSlot excluded) =>
        Slots.Count(slot => slot is { IsVoter: true, Healthy: true } && slot.Ordinal != excluded.Ordinal);
}
