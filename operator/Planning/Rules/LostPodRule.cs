// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces a pod that is stuck terminating on a lost node. The process may still be running there, so the new pod must not reuse the
/// volume or the member ID. The operator removes the member, then the PVC, then the pod.
/// </summary>
internal static class LostPodRule
{
    public static Step? Decide(ClusterView view)
    {
        if (view.Slots.FirstOrDefault(slot => IsLost(view, slot)) is not { Pod: { } pod } lost)
            return null;
        if (lost.Member is { } member)
        {
            return view.CanRemove(lost)
                ? new Step.RemoveMember($"{lost.Name} was on the lost node {pod.Node}; replacing the member", lost.Name, member.Id)
                : new Step.Wait(
                    $"{lost.Name} was on the lost node {pod.Node}, but too few other members are healthy to replace it",
                    RequeueIntervals.Short);
        }

        return lost.Volume is { Terminating: false } volume
            ? new Step.DeleteVolumeClaim($"{volume.Name} belonged to a member on a lost node", volume.Name, volume.Uid)
            : new Step.DeletePod($"{lost.Name} is on the lost node {pod.Node}", pod.Name, pod.Uid, Force: true);
    }

    /// <summary>Whether the pod's node is lost and its deletion is overdue by at least <c>spec.recovery.lostPodSeconds</c>.</summary>
    public static bool IsLost(ClusterView view, MemberSlot slot) =>
        slot.Pod is { DeletionTimestamp: { } deletion, NodeLost: true }
        && view.Now >= deletion + TimeSpan.FromSeconds(view.Desired.Cluster.Spec.Recovery.LostPodSeconds);
}
