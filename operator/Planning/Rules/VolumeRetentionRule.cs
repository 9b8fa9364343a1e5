// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>Applies <c>spec.storage.retention</c> to the PVCs.</summary>
internal static class VolumeRetentionRule
{
    /// <summary>Deletes a PVC whose member was removed by scaling in. The temporary member of a move never leaves one.</summary>
    public static Step? DeleteUnusedClaim(ClusterView view)
    {
        var deletesAll = view.Desired.Cluster.Spec.Storage.Retention.WhenScaled == VolumeRetentionSpec.Delete;
        var used = Math.Max(view.StatefulSetReplicas, view.Size);
        var unused = view.Slots.LastOrDefault(slot => slot is { Volume.Terminating: false, Pod: null, Member: null }
            && slot.Ordinal >= used && slot.Volume.ClusterUid == view.Desired.Uid
            && (deletesAll || (view.Move.IsActive && slot.Ordinal == view.Desired.Replicas)));
        return unused is { Volume: { } volume }
            ? new Step.DeleteVolumeClaim($"{volume.Name} belonged to a member that was removed by scaling in", volume.Name, volume.Uid)
            : null;
    }

    /// <summary>Adds or removes owner references to match the retention policy. This does not depend on the members' health.</summary>
    public static Step? UpdateOwner(ClusterView view) => Adopt(view, ofEarlierCluster: static _ => false);

    /// <summary>Adopts the retained PVCs that have this cluster's data or none. Repairs and moves delete only adopted ones.</summary>
    public static Step? AdoptOwnData(ClusterView view) =>
        Adopt(view, ofEarlierCluster: volume => volume.ClusterId == view.ClusterId || volume is { ClusterId: null, ClusterUid: not null });

    /// <summary>Adopts the remaining PVCs from an earlier RaftCluster.</summary>
    public static Step? AdoptClaim(ClusterView view) => Adopt(view, ofEarlierCluster: static _ => true);

    private static Step.AdoptVolumeClaim? Adopt(ClusterView view, Func<VolumeView, bool> ofEarlierCluster)
    {
        var deleteWithCluster = view.Desired.Cluster.Spec.Storage.Retention.WhenDeleted == VolumeRetentionSpec.Delete;
        var ownerUid = deleteWithCluster ? view.Desired.Uid : null;
        var claim = view.Observation.Volumes.FirstOrDefault(volume => !volume.Terminating
            && (volume.ClusterUid != view.Desired.Uid ? ofEarlierCluster(volume) : volume.OwnerUid != ownerUid));
        if (claim is null)
            return null;
        var effect = deleteWithCluster ? "deleted" : "retained";
        return new Step.AdoptVolumeClaim(
            $"{claim.Name} will be {effect} when the cluster is deleted", claim.Name, claim.Uid, Owned: deleteWithCluster);
    }
}
