// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Holds back the deletion of a pod that would not return with its data, whichever rule has planned it.</summary>
internal static class RestartGuard
{
    public static Step? Check(ClusterView view, Step? step)
    {
        if (step is not Step.DeletePod { Force: false } restart)
            return step;
        var slot = view.Slots.First(one => one.Name == restart.Name);
        if (WouldLoseData(view, slot))
            return new Step.Wait($"{slot.Name} cannot restart, because its PVC is marked for deletion", RequeueIntervals.Medium);
        if (slot is { Pod.IsRestoringFiles: true, Volume.Terminating: false })
            return new Step.Wait($"{slot.Name} does not restart: {slot.Delay}", RequeueIntervals.Medium);
        if (slot is { HasDamagedStore: true, Votes: true })
            return new Step.Wait($"{slot.Name} keeps running, because its damaged store may not start again", RequeueIntervals.Medium);
        return slot.Working && view.PodRejection is { } cause
            ? new Step.Wait($"{slot.Name} keeps running, because Kubernetes would reject its next pod: {cause}", RequeueIntervals.Medium)
            : step;
    }

    /// <summary>Only a member that already fails may lose its volume, and only if the others have a quorum without it.</summary>
    public static bool WouldLoseData(ClusterView view, MemberSlot slot) =>
        view.HasDoomedVolume(slot) && (slot.Serving || !view.CanRestart(slot));
}
