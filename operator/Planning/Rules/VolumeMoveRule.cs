// SPDX-License-Identifier: Apache-2.0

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
        if (!view.Move.HasTemporaryMember || !view.Move.IsTemplateCurrent)
            return new Step.Wait("the move begins", RequeueIntervals.Short);
        if (view.PodRejection is { } cause)
            return new Step.Wait($"no member moves, because Kubernetes would reject its next pod: {cause}", RequeueIntervals.Medium);

        // Only a temporary member on a new volume proves that such volumes work. Next, an unhealthy member may be the reason for the move.
        var next = view.Move.Leaving
            .MaxBy(slot => (slot.Ordinal == view.Desired.Replicas, !IsCurrent(slot), !slot.IsLeader, slot.Ordinal))!;
        if (view.Slots.FirstOrDefault(slot => slot.Ordinal < view.Size && slot.Ordinal != next.Ordinal && !IsCurrent(slot)) is { } other)
            return HealthRule.WaitFor(view, other);
        if (!next.IsLeader)
            return new Step.RemoveMember($"moving {next.Name} to a new volume", next.Name, next.Member!.Id);
        return TransferTarget.Select(view, mustBeUpdated: false) is { } target
            ? new Step.MoveLeader(
                $"transferring leadership from {next.Name}, which will move, to {target.Name}", next.Name, target.Member!.Id, target.Name)
            : new Step.Wait($"{next.Name} is the leader, and no other member can take over", RequeueIntervals.Short);
    }

    /// <summary>Deletes an empty PVC that is obsolete, for example because its class does not exist, and then its pod.</summary>
    public static Step? DiscardEmptyVolume(ClusterView view)
    {
        foreach (var slot in view.Slots.Where(slot => slot.IsUninitialized(view.Desired.Uid) && view.Move.IsTemplateCurrent))
        {
            var isVacant = view.MembersKnown && slot.Member is null;
            if (slot.Volume is { Terminating: false } volume && (isVacant || volume.Capacity is null) && view.Move.IsObsolete(volume))
                return new Step.DeleteVolumeClaim($"{volume.Name} is empty, and has another class or size", volume.Name, volume.Uid);
            if (isVacant && slot is { Volume.Terminating: true, Pod: { Terminating: false, Node: not null } pod })
                return new Step.DeletePod($"{slot.Name} uses a volume that is being deleted", pod.Name, pod.Uid);
        }

        return null;
    }

    private static bool IsCurrent(MemberSlot slot) => slot is { IsVoter: true, Healthy: true, CaughtUp: true };
}
