// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Ensures that no member of the former cluster, other than the survivor, is running or can start again.</summary>
/// <remarks>
/// The PVC is deleted before the pod. Otherwise, the StatefulSet would recreate the pod with its old volume, and the former members could
/// elect a second leader.
/// </remarks>
internal static class FencingRule
{
    /// <summary>Returns null when fencing is complete.</summary>
    public static Step? Decide(ClusterView view, string? survivor)
    {
        var steps = view.Slots.Where(slot => slot.Name != survivor).Select(slot => Fence(view, slot)).OfType<Step>().ToList();
        return steps.Find(step => step.Changes) ?? steps.FirstOrDefault();
    }

    /// <summary>
    /// Replaces an unscheduled pod that was created before a cluster was fenced. Its PVC may still be unbound, so the pod could otherwise
    /// start a former member from a retained volume.
    /// </summary>
    public static Step? ReplaceUnfencedPod(ClusterView view) =>
        view.Slots.Select(slot => slot.Pod).FirstOrDefault(pod => pod is { Node: null, Terminating: false }
            && view.FencedClusterIds.Except(pod.FencedClusterIds?.Split(',') ?? []).Any()) is { } unfenced
            ? new Step.DeletePod($"{unfenced.Name} was created before the former cluster was fenced", unfenced.Name, unfenced.Uid)
            : null;

    /// <summary>Whether the next step for a pod does not depend on its response, so that the operator need not wait for it.</summary>
    public static bool IsDoomed(RaftClusterStatus? status, PodView pod, VolumeView? volume) =>
        status?.Recovery is { State: RecoveryStates.Fencing or RecoveryStates.Reforming } recovery
        && pod.Name != recovery.Survivor?.Name
        && volume?.ClusterId?.ToString() != status.ClusterId
        && (pod.Terminating || volume is { Terminating: true } or { MemberId: not null });

    private static Step? Fence(ClusterView view, MemberSlot slot)
    {
        // During a restore in place, the first member already belongs to the new cluster.
        if (slot.Identity?.ClusterId == view.ClusterId)
            return null;
        if (slot.Volume is { } volume && !(volume.Terminating && volume.Retained) && MustReplaceVolume(view, slot))
            return new RecoveryStep.FenceVolume($"deleting {volume.Name} and retaining its persistent volume", volume.Name, volume.Uid);

        return slot switch
        {
            // Kubernetes does not schedule a pod whose PVC is being deleted.
            { Pod: null or { Node: null } } => null,
            { Pod: { Terminating: true, NodeLost: true } pod } =>
                new RecoveryStep.FencePod($"force-deleting {pod.Name} on the lost node {pod.Node}", pod.Name, pod.Uid, Force: true),
            { Pod.Terminating: true } => new Step.Wait($"waiting for node {slot.Pod.Node} to stop {slot.Name}", RequeueIntervals.Short),
            { Volume: null or { Terminating: true }, Pod: var pod } =>
                new RecoveryStep.FencePod($"stopping {pod.Name}, whose PVC was deleted", pod.Name, pod.Uid, Force: false),
            { AwaitsIdentity: true } => null,
            _ => new Step.Wait($"waiting for {slot.Name} to report an empty volume", RequeueIntervals.Short),
        };
    }

    private static bool MustReplaceVolume(ClusterView view, MemberSlot slot) =>
        slot.Identity is not null
        || (slot.Volume is { MemberId: not null } volume && volume.ClusterId != view.ClusterId)
        || LossEvidence.FindUnusable(view, slot) is not null;
}
