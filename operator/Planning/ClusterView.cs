// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>The input to all rules and to the status: the facts, the recorded progress, and the state of each operation.</summary>
/// <remarks>The states are computed in a fixed order. Each gets only the facts and the earlier results.</remarks>
internal sealed class ClusterView : ClusterFacts
{
    public ClusterView(DesiredState desired, ClusterObservation observation, DateTimeOffset now, StepHistory? history = null)
        : base(desired, observation, now)
    {
        ClusterFacts facts = this;
        Deferred = new(history ?? StepHistory.Empty, now);
        Progress = RecordedProgress.Of(desired.Cluster);

        Sleep = Hibernation.FindState(facts, Progress);
        Secrets = new(facts);
        Upgrade = new(desired.Cluster, observation, Slots);
        Move = new(facts, Progress);
        Ongoing = (desired.Cluster.Spec.Updates.Hold ? Operations.Hold : Operations.None)
            | Sleep.ToOperations() | Secrets.Operations | Upgrade.Operations | Move.Operations;


        // A new pod that cannot start may need a correction from the spec.
        var needsCorrection = IsReplacingInPlace && Slots.Any(slot => slot.Volume?.MemberId is null && slot.IsStuckAt(now));
        Ongoing |= IsRestoringInPlace && !needsCorrection ? Operations.RestoreInPlace : Operations.None;
        Growth = new(facts, Progress, Move, Upgrade.Image, Ongoing);
        Ongoing |= Growth.Operations;
        Ongoing |= Move.IsReadyInPlace && Precedence.Allows(DueChange.MoveInPlace, Ongoing) ? Operations.MoveInPlace : Operations.None;
    }

    public DeferredSteps Deferred { get; }

    public RecordedProgress Progress { get; }

    public SleepState Sleep { get; }

    public SecretSwitch Secrets { get; }

    public UpgradeView Upgrade { get; }

    public VolumeMove Move { get; }

    public ClusterGrowth Growth { get; }

    /// <summary>The operations to which a change may have to yield; see <see cref="Precedence"/>.</summary>
    public Operations Ongoing { get; }

    /// <summary>The last state. It is computed on demand, because it needs a valid spec.</summary>
    public TemplateRelease Release => field ??= new(this, Upgrade, Growth, Ongoing);

    /// <inheritdoc cref="ClusterGrowth.Size"/>
    public int Size => Growth.Size;

    /// <inheritdoc cref="ClusterGrowth.Replicas"/>
    public int Replicas => Growth.Replicas;

    public bool IsWaking => Sleep is SleepState.StartingPods or SleepState.AwaitingQuorum;

    /// <summary>Why Kubernetes would reject a pod with the current template, or null.</summary>
    public string? PodRejection => Observation.PodRejection is { } cause && HasCurrentTemplate ? cause : null;

    /// <summary>Whether new pods get the current template.</summary>
    public bool HasCurrentTemplate =>
        Desired.Problems.Count == 0 && TemplateHash.Of(Observation.StatefulSet?.Spec?.Template) == TemplateHash.Of(Release.Template);

    /// <summary>The agent of a standby starts during the import, so that it takes over before the source can compact.</summary>
    public bool NeedsFollowAgent => Desired.Cluster.Spec.Bootstrap?.Follow is not null && !RestsAgent
        && (StandbyStatus.IsStandby() || (!Bootstrapped && ClusterId is not null)
            || (Leader is null && Status.Standby is null && OwnFollowAgent is not null));

    /// <summary>After a forced promotion, an agent watches whether the source returns. It never changes the source.</summary>
    public bool WatchesOldSource => StandbyStatus?.Phase == StandbyPhases.Promoted && !RestsAgent
        && Desired.Cluster.Spec.Bootstrap?.Follow is not null && Observation.Volumes.Any(volume => volume.Source?.WasForced == true);

    /// <summary>Whether the source may be frozen, or is about to be. Only the agent ends a promotion, and releases the source.</summary>
    public bool IsPromotionOpen => StandbyStatus.IsPromoting() || StandbyStatus.IsReleasePending();

    public AgentDeploymentView? OwnFollowAgent =>
        Observation.Bootstrap.FollowAgent is { } agent && agent.OwnerUid == Desired.Uid ? agent : null;

    /// <summary>Whether all desired members are healthy voters that have caught up.</summary>
    public bool IsComplete => Slots.All(slot => slot.Ordinal >= Replicas || slot.IsCurrent);

    /// <summary>The desired pod template, including requested restarts.</summary>
    public V1PodTemplateSpec Template => TemplateWith(Upgrade.Image);

    public string? DesiredHash => TemplateHash.Of(Template);

    /// <summary>Whether all members are healthy with the desired template.</summary>
    public bool IsRolledOut =>
        Desired.Problems.Count == 0 && IsComplete && Slots.All(slot => slot.Pod is null || slot.Pod.TemplateHash == DesiredHash);

    /// <summary>Whether a rolling update may proceed: either it is already in progress, or the rollout limit allows it to start.</summary>
    public bool CanUpdatePods => Observation.CanStartRollout || Progress.IsRolling;

    /// <summary>The agent stops before the members are parked, so that it begins no promotion without them.</summary>
    private bool RestsAgent => Desired.Cluster.Spec.Hibernated == true && !IsPromotionOpen;

    /// <summary>Whether a member is down only because the rolling update has just replaced its pod.</summary>
    public bool IsRestarting(MemberSlot slot) => Progress.IsRolling && slot is { Ailment: null, Warning: null } && slot.Pod switch
    {
        null => true,
        { DeletionTimestamp: { } end } => Now < end,
        var pod => slot.Trouble is null && Now - pod.CreatedAt < MemberSlot.StartTimeout,
    };

    /// <summary>Whether the pod was created from an outdated template.</summary>
    public bool IsOutdated(MemberSlot slot) => Release.IsOutdated(slot);
}
