// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Scales in by one ordinal at a time, beginning with the highest: first the member is removed, then its pod, then its volume if
/// <c>spec.storage.retention.whenScaled</c> is <c>Delete</c>. The next removal does not wait for the pod to end.
/// </summary>
internal static class ScaleInRule
{
    public static Step? Decide(ClusterView view)
    {
        var remainingPods = Math.Max(view.Size, StatefulSetRule.RequiredReplicas(view));
        if (view.StatefulSetReplicas > remainingPods && view.Observation.StatefulSet is { } statefulSet)
        {
            var last = view.Desired.Names.Pod(view.StatefulSetReplicas - 1);
            return new Step.ScaleStatefulSet(
                view.Growth.State == GrowthState.Withdrawn
                    ? $"withdrawing {last} for now, so that it blocks no member"
                    : $"{last} is no longer a member",
                statefulSet.Metadata.Name, statefulSet.Metadata.Uid, remainingPods);
        }

        return view.Deferred.FirstDue(VolumeRetentionRule.DeleteUnusedClaim(view)) ?? RemoveSurplus(view) ?? WaitForFormerPod(view);
    }

    private static Step.Wait? WaitForFormerPod(ClusterView view) =>
        view.Slots.LastOrDefault(slot => slot.Ordinal >= view.StatefulSetReplicas && slot.Pod is not null) is { } former
            ? new Step.Wait($"pod {former.Name} is being deleted", RequeueIntervals.Short)
            : null;

    private static Step? RemoveSurplus(ClusterView view)
    {
        var replicas = view.Size;
        if (view.Slots.LastOrDefault(slot => slot.Member is not null && slot.Ordinal >= replicas) is not { } surplus)
            return null;
        // If scaling in would remove every voter, ScaleOutRule must first add a member at one of the remaining ordinals.
        if (!view.Slots.Any(slot => slot.IsVoter && slot.Ordinal < replicas))
            return null;
        // A leader stays in the client Service, so it hands over before its turn if it can.
        if (view.Leader is { } leader && leader.Ordinal >= replicas
            && (surplus.IsLeader || TransferTarget.Select(view, mustBeUpdated: false) is not null))
            return TransferLeadership(view, leader);
        var cause = view.Move.IsActive && surplus.Ordinal == view.Desired.Replicas
            ? view.Growth.Obstacle ?? "the move no longer needs a temporary member"
            : $"the cluster is scaling in to {view.Desired.Replicas} members";
        return view.CanRemove(surplus)
            ? new Step.RemoveMember($"removing {surplus.Name}, because {cause}", surplus.Name, surplus.Member!.Id)
            : new Step.Wait($"{surplus.Name} cannot be removed, because too few other members are healthy", RequeueIntervals.Short);
    }

    private static Step TransferLeadership(ClusterView view, MemberSlot leader)
    {
        var target = TransferTarget.Select(view, mustBeUpdated: false)
            ?? TransferTarget.Select(view, mustBeUpdated: false, below: leader.Ordinal);
        return target is not null
            ? new Step.MoveLeader(
                $"transferring leadership from {leader.Name}, which will be removed, to {target.Name}",
                leader.Name, target.Member!.Id, target.Name)
            : new Step.Wait(
                $"{leader.Name} cannot be removed, because no other member can take over as leader", RequeueIntervals.Short);
    }
}
