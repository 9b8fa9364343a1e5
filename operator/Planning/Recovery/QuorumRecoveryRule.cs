// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Recovers from a permanent loss of quorum. Because a recovery can lose acknowledged writes, it starts only after a user has approved the
/// exact data from which the cluster continues. <c>docs/explanation/recovery.md</c> describes the states.
/// </summary>
internal static class QuorumRecoveryRule
{
    public static Step? Decide(ClusterView view)
    {
        var recovery = view.Status.Recovery;
        var approval = view.Desired.Cluster.GetAnnotation(Labels.ApproveRecovery);
        if (approval is not null && RemoveApproval(recovery, approval) is { } removal)
            return removal;
        if (!view.Bootstrapped)
            return null;

        return recovery?.State switch
        {
            RecoveryStates.Proposed or RecoveryStates.Approved => Review(view, recovery, isApproved: approval == recovery.Proposal),
            RecoveryStates.Fencing or RecoveryStates.Reforming =>
                recovery.Survivor is { } survivor ? ContinueFromSurvivor(view, recovery, survivor) : ContinueFromBackup(view, recovery),
            RecoveryStates.Rebuilding when view.HasQuorum && view.IsComplete =>
                Enter(recovery, RecoveryStates.Done, "all members of the recovered cluster are healthy"),
            _ => QuorumAssessment.IsDue(view.Desired.Cluster, view.Now) && new QuorumAssessment(view).Propose() is { } proposal
                ? Publish(proposal)
                : null,
        };
    }

    /// <summary>
    /// Like <see cref="Decide"/>, but returns null instead of a wait step. It runs before <see cref="StuckPodRule"/>, which could wait
    /// forever for a lost member. Skipping wait steps lets that rule repair pods while the recovery is waiting.
    /// </summary>
    public static Step? Advance(ClusterView view) => Decide(view) is { Changes: true } step ? step : null;

    public static Step? ReleaseVolume(ClusterView view) =>
        view.Status is { Recovery.State: RecoveryStates.Done, FencedVolumes: [var volume, ..] }
        && !view.Desired.Cluster.Spec.Recovery.KeepLostVolumes && view.IsComplete
            ? new RecoveryStep.ReleaseVolume($"restoring the reclaim policy {volume.ReclaimPolicy} of {volume.Name}", volume)
            : null;

    /// <summary>Takes the first step that cannot be undone.</summary>
    public static RecoveryStep.RecordRecovery BeginFencing(ClusterView view, RecoveryStatus recovery)
    {
        var identity = view.Observation.FreshIdentity;

        // The start rule's records must outlast the PVCs. Otherwise, the cluster that this one has replaced could start meanwhile.
        var fencing = recovery with
        {
            State = RecoveryStates.Fencing,
            StartApprovedAt = Succession.FindApproval(view)?.UtcDateTime,
            Source = RetainedVolumes.FindSource(view)?.ToString(),
        };
        return new($"changing the cluster ID from {view.ClusterId} to {identity.ClusterId}", fencing, identity);
    }

    /// <summary>
    /// Removes an approval that does not match the open proposal, so that an approval can neither be given in advance nor used twice.
    /// </summary>
    private static RecoveryStep.RemoveApproval? RemoveApproval(RecoveryStatus? recovery, string approval) => recovery?.State switch
    {
        RecoveryStates.Proposed or RecoveryStates.Approved => approval == recovery.Proposal
            ? null
            : new($"ignoring an approval that differs from the current proposal {recovery.Proposal}", IsStale: true),
        RecoveryStates.Fencing when approval == recovery.Proposal => new($"recovery {approval} has started", IsStale: false),
        _ => new("ignoring an approval, because no recovery is proposed", IsStale: true),
    };

    private static RecoveryStep.RecordRecovery? Review(ClusterView view, RecoveryStatus recovery, bool isApproved)
    {
        var assessment = new QuorumAssessment(view);
        if (assessment.Propose() is not { } current)
        {
            // A single timeout of the only survivor does not invalidate the proposal, but nothing proceeds until it responds again.
            return assessment.IsPermanent && assessment.Unreachable.Any(member => member.Name == recovery.Survivor?.Name)
                ? null
                : new($"proposal {recovery.Proposal} no longer applies", new RecoveryStatus());
        }

        if (current != recovery with { State = RecoveryStates.Proposed })
            return Publish(current);
        if (recovery.State == RecoveryStates.Proposed)
        {
            return isApproved && StartRule.FindRecoveryObstacle(view, recovery) is null
                ? Enter(recovery, RecoveryStates.Approved, $"a user has approved {recovery.Proposal}")
                : null;
        }

        return isApproved ? BeginFencing(view, recovery) : Publish(current);
    }

    private static Step ContinueFromSurvivor(ClusterView view, RecoveryStatus recovery, RecoverySurvivor survivor)
    {
        var slot = view.Slots.FirstOrDefault(slot => slot.Name == survivor.Name);
        if (slot is { Volume: { } volume } && volume.ClusterId == view.ClusterId)
        {
            // Losing the survivor at this point is a separate failure, which is handled in the next state.
            return view.HasQuorum || LossEvidence.Find(view, slot, view.ClusterId, member: null) is not null
                ? Enter(recovery, RecoveryStates.Rebuilding, $"{survivor.Name} has formed cluster {view.ClusterId}")
                : new Step.Wait($"waiting for {survivor.Name} to lead the new cluster", RequeueIntervals.Short);
        }

        // The step was interrupted before it annotated the PVC. Repeat it, or LostVolumeRule could mistake the PVC for a former member's.
        if (slot is { Identity: { } identity } && identity.ClusterId == view.ClusterId)
            return Force(view, slot);

        var former = new FreshIdentity(ClusterId.Parse(survivor.ClusterId)!.Value, MemberId.Parse(survivor.MemberId)!.Value);
        if (LossEvidence.Find(view, slot, former.ClusterId, former.MemberId) is { } loss)
            return Abandon($"{survivor.Name} is lost: {loss}", former);
        if (QuorumAssessment.Describe(slot!) is not { } current)
            return new Step.Wait($"the recovery is waiting for {survivor.Name} to respond", RequeueIntervals.Short);
        if (current != survivor)
            return Abandon($"the log of {survivor.Name} has changed since the approval", former);
        if (QuorumAssessment.DescribeOldRelease(slot!) is { } problem)
            return new Step.Wait(problem, RequeueIntervals.Long);
        return Fence(view, recovery) ?? Force(view, slot!);
    }

    private static Step ContinueFromBackup(ClusterView view, RecoveryStatus recovery) =>
        Fence(view, recovery) ?? RestoreRule.Restore(view) ?? (view.HasQuorum
            ? Enter(recovery, RecoveryStates.Rebuilding, $"cluster {view.ClusterId} has been restored from {recovery.Backup?.Name}")
            : new Step.Wait("waiting for the restored member to lead the new cluster", RequeueIntervals.Short));

    /// <summary>Returns null if the new cluster may be formed. A former member that reappears in the meantime is fenced again.</summary>
    private static Step? Fence(ClusterView view, RecoveryStatus recovery) => FencingRule.Decide(view, recovery.Survivor?.Name)
        ?? (recovery.State == RecoveryStates.Fencing ? Enter(recovery, RecoveryStates.Reforming, "the former members are fenced") : null)
        ?? (Step?)AwaitStartRule(view, recovery);

    /// <summary>A standby can be promoted while the recovery is running. A cluster that has formed is not stopped.</summary>
    private static Step.Wait? AwaitStartRule(ClusterView view, RecoveryStatus recovery) =>
        view.Slots.All(slot => slot.Identity?.ClusterId != view.ClusterId) && StartRule.FindRecoveryObstacle(view, recovery) is { } obstacle
            ? new(obstacle.Message, RequeueIntervals.Medium)
            : null;

    private static Step Force(ClusterView view, MemberSlot slot) => slot is { Pod.Ip: { } address, Volume: { } volume }
        ? new RecoveryStep.ForceNewCluster($"forming cluster {view.ClusterId} from {slot.Name}", address, volume.Name, volume.Uid)
        : new Step.Wait($"{slot.Name} has no PVC", RequeueIntervals.Short);

    /// <summary>
    /// Abandons the recovery and reverts to the former cluster ID. If the cluster still has no quorum, the next proposal requires a new
    /// approval.
    /// </summary>
    private static RecoveryStep.RecordRecovery Abandon(string reason, FreshIdentity former) =>
        new($"abandoning the recovery, because {reason}", new RecoveryStatus(), former);

    private static RecoveryStep.RecordRecovery Publish(RecoveryStatus proposal) =>
        new($"recovery {proposal.Proposal} awaits approval; see the {ConditionTypes.RecoveryProposed} condition", proposal);

    private static RecoveryStep.RecordRecovery Enter(RecoveryStatus recovery, string state, string reason) =>
        new(reason, recovery with { State = state });
}
