// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Computes the conditions for volumes that are being expanded, replaced or deleted.</summary>
internal static class VolumeReport
{
    /// <summary>The <see cref="ConditionTypes.StorageResized"/> reason while volumes are being expanded.</summary>
    public const string Resizing = "Resizing";

    public const string TooSmall = "VolumeTooSmall", CannotStart = "MemberCannotStart";

    public static Finding Resized(ClusterView view)
    {
        if (view.Desired.Problems.Count > 0)
            return new Finding(null, "Invalid", "the spec is invalid");
        var size = view.Desired.StorageSize;
        var small = VolumeExpansionRule.FindSmallClaims(view).ToList();
        if (small.FirstOrDefault(volume => volume.Expandable == false) is { } fixedSize)
            return new Finding(false, "ClassCannotExpand", $"{fixedSize.Name} cannot grow: it has no storage class that allows it");
        if (view.Deferred.History.Attempts.Find(tried => tried is { IsStuck: true, Step: Step.ResizeVolume })
            is { Error: { } error } rejected && small.Count > 0)
            return new Finding(false, "ExpansionRejected", $"{rejected.Step.Reason}: {PodTrouble.Shorten(error)}");
        if (small.Count > 0)
            return new Finding(false, Resizing, $"{small[0].Name} will grow to {size}");
        if (view.Move.IsActive || view.Move.Refusal is not null)
            return new Finding(null, Phases.Moving, $"see the {ConditionTypes.MovingVolumes} condition");
        return view.Observation.Volumes.FirstOrDefault(
            volume => volume.Capacity is { } capacity && capacity.ToDecimal() < size.ToDecimal()) is { } growing
            ? new Finding(false, Resizing, $"{growing.Name} is growing from {growing.Capacity} to {size}")
            : new Finding(true, "Resized", $"every volume has a size of {size}");
    }

    /// <summary>Returns the MovingVolumes condition, or null if no move has ever been requested.</summary>
    public static Finding? Moving(ClusterView view)
    {
        var move = view.Move;
        if (!move.IsActive)
        {
            return move.Refusal is { } refusal ? new(false, TooSmall, refusal)
                : Finding.Read(view.Status.Conditions, ConditionTypes.MovingVolumes) is null ? null
                : new(false, "Settled", "no member is moving");
        }

        if (move.Fallback is { Class: var name })
        {
            return new(
                true, RecordedProgress.UsingPreviousClass, $"the new class has provided no volume, so a missing member gets class {name}");
        }

        if (!view.MembersKnown)
            return new(true, Phases.Moving, $"the move continues once the cluster {(view.IsParked ? "is awake" : "has a quorum")}");
        var offer = move is { State: MoveState.WithTemporary, IsApproved: false } ? VolumeMove.OfferInPlace(view.Desired.Cluster) : "";
        if (view.Growth.Obstacle is { } cause)
            return new(true, CannotStart, $"the move rests, and tries again every few minutes, because {cause}{offer}");
        if (view.Slots.FirstOrDefault(slot => CannotJoin(view, slot)) is { } stuck)
            return new(true, CannotStart, $"{stuck.Name} cannot start on its new volume, so no member is removed: {stuck.Trouble}{offer}");
        if (view.Observation.VolumeTrial.Problem is { } problem)
            return new(true, CannotStart, $"the trial has not got a new volume, so no member is removed: {problem}");
        var remaining = string.Join(", ", move.Leaving.Select(slot => slot.Name));
        return new(true, Phases.Moving, remaining.Length > 0 ? $"members that still have to move: {remaining}" : "the move is finishing");
    }

    public static Finding Deleting(ClusterView view) =>
        string.Join(", ", view.Slots.Where(view.HasDoomedVolume).Select(slot => slot.Volume!.Name)) is { Length: > 0 } claims
            ? new(true, "MarkedForDeletion", $"{claims} will be deleted as soon as the pod ends; do not delete or evict that pod until the "
                + "operator has moved its member to a new volume")
            : new(false, "NotMarked", "no member's PVC is marked for deletion");

    private static bool CannotJoin(ClusterView view, MemberSlot slot) =>
        slot is { IsVoter: false, Trouble: not null } && slot.Ordinal < view.Size && !view.HasStaleVolume(slot)
        && !(slot.Volume is { } volume && (volume.Terminating || view.Move.IsObsolete(volume)))
        && (slot.Warning is not null || view.Now - slot.Pod?.CreatedAt >= MemberSlot.StartTimeout);
}
