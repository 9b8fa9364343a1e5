// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Moves members to new volumes by removing them one at a time, the leader last. Earlier rules do the rest: they add the temporary member
/// first, delete each old volume, add a member on the new one, and finally remove the temporary member. See <see cref="VolumeMove"/>.
/// </summary>
internal static class VolumeMoveRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Move is { IsActive: false } or { Leaving: [] })
            return null;
        if (view.Move.State == MoveState.Announced || !view.Move.IsTemplateCurrent)
            return new Step.Wait("the move begins", RequeueIntervals.Short);
        if (view.Size <= view.Desired.Replicas && !view.Ongoing.HasFlag(Operations.MoveInPlace))
            return null;
        if (view.PodRejection is { } cause)
            return new Step.Wait($"no member moves, because Kubernetes would reject its next pod: {cause}", RequeueIntervals.Medium);

        // Only a temporary member on a new volume proves that such volumes work. Next, an unhealthy member may be the reason for the move.
        var next = view.Move.Leaving
            .MaxBy(slot => (slot.Ordinal == view.Desired.Replicas, !slot.IsCurrent, !slot.IsLeader, slot.Ordinal))!;
        var isInPlace = view.Move.State == MoveState.InPlace;
        var needed = view.Slots.Where(slot => slot.Ordinal < view.Size && (isInPlace || slot.Ordinal != next.Ordinal));
        if (needed.FirstOrDefault(slot => !slot.IsCurrent) is { } other)
            return isInPlace ? null : HealthRule.WaitFor(view, other);
        if (isInPlace && view.Observation.Nodes
            .Any(node => node.Name == next.Pod!.Node && !node.Accepts(view.Desired.Cluster.Spec.Placement)))
            return null;
        if (!next.IsLeader)
            return new Step.RemoveMember($"moving {next.Name} to a new volume", next.Name, next.Member!.Id);
        return TransferTarget.Select(view, mustBeUpdated: false) is { } target
            ? new Step.MoveLeader(
                $"transferring leadership from {next.Name}, which will move, to {target.Name}", next.Name, target.Member!.Id, target.Name)
            : new Step.Wait($"{next.Name} is the leader, and no other member can take over", RequeueIntervals.Short);
    }

    /// <summary>Tries the new class before a move in place, and removes the trial and the approval once they have served.</summary>
    public static Step? ManageTrial(ClusterView view)
    {
        var (cluster, move, trial) = (view.Desired.Cluster, view.Move, view.Observation.VolumeTrial);
        var isNeeded = move is { State: MoveState.InPlace, Leaving: not [], IsAccepted: true, IsTemplateCurrent: true }
            && !move.HasNewVolume && view.VoterCount == view.Desired.Replicas;
        var isInUse = trial.Approval == InPlaceRequest.TrialFor(cluster) || (isNeeded && trial.Approval == VolumeMove.ApprovalFor(cluster));
        if (trial.PodUid is { } uid && !isInUse)
            return new Step.EndVolumeTrial("deleting the pod that has tried a new volume", uid);
        if (isNeeded && view.IsComplete && trial is { PodUid: null, HasPassed: false })
        {
            var claim = StatefulSetBuilder.FindClaimTemplate(view.Observation.StatefulSet!)!;
            return new Step.StartVolumeTrial(
                "trying a new volume before the move in place",
                VolumeTrialBuilder.Build(cluster, view.TemplateWith(view.Upgrade.CurrentImage), claim, VolumeMove.ApprovalFor(cluster)));
        }

        return move is { IsActive: true, Leaving: [] } && view.IsComplete && cluster.GetAnnotation(Labels.ApproveMove) is not null
            ? new Step.ClearMoveApproval("removing the approval, because the move has ended")
            : null;
    }

    /// <summary>Reports a move that cannot proceed. This rule comes last, so that such a move blocks nothing.</summary>
    public static Step? Wait(ClusterView view) => view.Move switch
    {
        { IsActive: false } or { Leaving: [] } => null,
        _ when view.Ongoing.HasFlag(Operations.MoveInPlace) =>
            new Step.Wait("the move in place waits until the members' nodes accept pods", RequeueIntervals.Medium),
        { State: MoveState.InPlace } => new Step.Wait("the move in place waits for the trial of a new volume", RequeueIntervals.Short),
        _ => new Step.Wait("the move waits for its temporary member", RequeueIntervals.Medium),
    };

    /// <summary>Deletes an empty PVC that is misplaced or obsolete, for example with a class that does not exist, and then its pod.</summary>
    public static Step? DiscardEmptyVolume(ClusterView view)
    {
        foreach (var slot in view.Slots.Where(slot => slot.IsUninitialized(view.Desired.Uid) && view.Move.IsTemplateCurrent))
        {
            var isVacant = view.MembersKnown && slot.Member is null;
            if (slot.Volume is { Terminating: false } volume && (isVacant || volume.Capacity is null) && view.Move.IsObsolete(volume))
                return new Step.DeleteVolumeClaim($"{volume.Name} is empty, and has another class or size", volume.Name, volume.Uid);
            if (slot.Volume is { Terminating: false } misplaced && PlacementRule.IsMisplaced(view, slot))
                return new Step.DeleteVolumeClaim($"{misplaced.Name} is empty, and in a member's place", misplaced.Name, misplaced.Uid);
            if ((isVacant || PlacementRule.IsMisplaced(view, slot))
                && slot is { Volume.Terminating: true, Pod: { Terminating: false, Node: not null } pod })
                return new Step.DeletePod($"{slot.Name} uses a volume that is being deleted", pod.Name, pod.Uid);
        }

        return null;
    }
}
