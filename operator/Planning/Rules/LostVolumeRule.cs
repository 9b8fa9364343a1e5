// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Replaces members that have lost their volume, and deletes volumes of removed members before their ordinals are reused.
/// </summary>
internal static class LostVolumeRule
{
    /// <summary>
    /// Removes a voter that has lost its data, so that a member with a new ID can replace it. The voter must not rejoin, because it has
    /// lost the record of its votes and the entries that it acknowledged (Raft paper, §5).
    /// </summary>
    public static Step? RemoveUninitializedVoter(ClusterView view)
    {
        if (view.Slots.FirstOrDefault(slot => slot is { IsVoter: true, AwaitsIdentity: true }) is not { } voter)
            return null;
        return view.CanRemove(voter)
            ? new Step.RemoveMember($"{voter.Name} has lost its volume; replacing the member", voter.Name, voter.Member!.Id)
            : new Step.Wait(
                $"{voter.Name} has lost its volume, but too few other members are healthy to replace it", RequeueIntervals.Short);
    }

    /// <summary>Deletes a removed member's PVC, and then the pod that blocks the PVC deletion.</summary>
    public static Step? DeleteStaleVolume(ClusterView view)
    {
        // VolumeRetentionRule handles the volumes of members that were removed by scaling in.
        var used = Math.Min(view.StatefulSetReplicas, view.Size);
        foreach (var slot in view.Slots.Where(slot => slot.Ordinal < used && IsStale(view, slot)))
        {
            // After a move, the old volume has intact data, so it remains while another voter has a problem.
            if (view.Move.IsActive && slot.Member is null && slot.Volume is { } old && (old.Terminating || view.Move.IsObsolete(old))
                && view.Slots.Any(other => other.IsVoter && other is not { Healthy: true, CaughtUp: true }))
                continue;
            if (slot.Volume is { Terminating: false } volume)
            {
                // After recovery from quorum loss, this volume may hold the only copy of some writes, so retain it before deleting the PVC.
                return !volume.Retained && IsFormer(view, slot) && view.Desired.Cluster.Spec.Recovery.KeepLostVolumes
                    ? new Step.RetainVolume($"{volume.Name} contains data of the cluster before its recovery", volume.Name, volume.Uid)
                    : new Step.DeleteVolumeClaim($"{volume.Name} contains data of a removed member", volume.Name, volume.Uid);
            }

            if (slot.Pod is { Terminating: false } pod)
                return new Step.DeletePod($"{slot.Name} uses a volume that is being deleted", pod.Name, pod.Uid);
        }

        return null;
    }

    private static bool IsStale(ClusterView view, MemberSlot slot) => !slot.AwaitsIdentity && DataOf(view, slot) is { } data
        // A volume from an unknown cluster may still be needed, so it is never deleted automatically.
        && (data.Cluster == view.ClusterId ? view.Members.All(member => member.Id != data.Member) : view.IsFormerCluster(data.Cluster));

    private static bool IsFormer(ClusterView view, MemberSlot slot) =>
        DataOf(view, slot) is { } data && view.IsFormerCluster(data.Cluster);

    /// <summary>Returns the member whose data the volume contains. Falls back to the PVC annotations if the pod is unreachable.</summary>
    private static (ClusterId Cluster, MemberId Member)? DataOf(ClusterView view, MemberSlot slot) => slot switch
    {
        { Identity: { } identity } => (identity.ClusterId, identity.MemberId),
        { Volume: { ClusterId: { } cluster, MemberId: { } member } volume }
            when volume.ClusterUid == view.Desired.Uid || volume.Terminating => (cluster, member),
        _ => null,
    };
}
