// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Rules;

/// <summary>Keeps the claim template, and the labels and annotations of existing PVCs, in line with the spec.</summary>
internal static class ClaimRule
{
    /// <summary>Recreates the StatefulSet to change its immutable claim template. The pods are orphaned and keep running.</summary>
    public static Step? ReplaceTemplate(ClusterView view)
    {
        if (view.Observation.StatefulSet is not { } existing || StatefulSetBuilder.FindClaimTemplate(existing) is not { } template
            || ClaimSettings.Of(existing) is not { } current || !view.Move.IsAccepted || view.Sleep == SleepState.StartingPods)
            return null;

        var desired = view.Desired;
        var wanted = view.Move.Fallback ?? desired.Claims;
        var change = current.Class != wanted.Class ? $"the storage class {wanted.Class}"
            : current.Bytes != wanted.Bytes ? $"a volume size of {desired.StorageSize}"
            : ClaimMetadata.IsOutdatedTemplate(desired.Cluster, template.Metadata) ? "other labels or annotations for new PVCs" : null;
        if (change is null || (current.Class == wanted.Class && VolumeExpansionRule.FindSmallClaims(view).Any()))
            return null;
        return (Step?)RecordOrigin(view) ?? new Step.RecreateStatefulSet(
            $"recreating the StatefulSet with {change}; the pods continue to run", existing.Metadata.Name, existing.Metadata.Uid);
    }

    public static Step? UpdateMetadata(ClusterView view) => view.Deferred.FirstDue(
        from volume in view.Observation.Volumes
        where volume is { Terminating: false, Metadata: not null }
        let change = ClaimMetadata.Of(view.Desired.Cluster).Except(volume.Metadata!)
        where change.Labels.Count + change.Annotations.Count > 0
        select new Step.UpdateClaimMetadata($"updating the labels and annotations of {volume.Name}", volume.Name, volume.Uid, change));

    /// <summary>
    /// Records that a volume satisfies the spec, so that an omitted field starts no move: it has the default class, or was retained from
    /// an earlier RaftCluster. An omitted size has a default in the spec, so a retained volume is never too large.
    /// </summary>
    public static Step? AcceptExisting(ClusterView view) => view.Deferred.FirstDue(
        from volume in view.Observation.Volumes
        let isRetained = volume.ClusterUid != view.Desired.Uid
        where volume is { Terminating: false, MemberId: not null } && (isRetained || volume.HasDefaultClass)
        let origin = view.Move.OriginOf(volume)
        where origin is not null
        let accepted = new ClaimSettings(
            view.Desired.Cluster.Spec.Storage.StorageClassName is null ? view.Desired.Claims.Class : origin.Class,
            isRetained ? Math.Min(origin.Bytes, view.Desired.Claims.Bytes) : origin.Bytes)
        where accepted != origin
        select new Step.UpdateClaimMetadata($"keeping {volume.Name} as it is", volume.Name, volume.Uid, new([], accepted.ToAnnotations())));

    /// <summary>For a PVC of release 0.3.0 or earlier, only the claim template shows that it is obsolete.</summary>
    private static Step.UpdateClaimMetadata? RecordOrigin(ClusterView view) => (
        from volume in view.Observation.Volumes
        where volume is { Terminating: false } and ({ GivenClass: null } or { GivenBytes: null }) && view.Move.IsObsolete(volume)
        select new Step.UpdateClaimMetadata(
            $"recording the class and the size of {volume.Name}", volume.Name, volume.Uid,
            new([], view.Move.OriginOf(volume)!.ToAnnotations()))).FirstOrDefault();
}
