// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Rules;

/// <summary>Keeps the claim template, and the labels and annotations of existing PVCs, in line with the spec.</summary>
internal static class ClaimRule
{
    /// <summary>Recreates the StatefulSet to change its immutable claim template. The pods are orphaned and keep running.</summary>
    public static Step? ReplaceTemplate(ClusterView view)
    {
        if (view.Observation.StatefulSet is not { } existing || StatefulSetBuilder.FindClaimTemplate(existing) is not { } template)
            return null;

        var desired = view.Desired;
        var change = StatefulSetBuilder.ClaimSize(existing)?.ToDecimal() < desired.StorageSize.ToDecimal()
            ? $"a volume size of {desired.StorageSize}"
            : ClaimMetadata.IsOutdatedTemplate(desired.Cluster, template.Metadata) ? "other labels or annotations for new PVCs" : null;
        return change is not null && !VolumeExpansionRule.FindSmallClaims(view).Any()
            ? new Step.RecreateStatefulSet(
                $"recreating the StatefulSet with {change}; the pods continue to run", existing.Metadata.Name, existing.Metadata.Uid)
            : null;
    }

    public static Step? UpdateMetadata(ClusterView view) => view.Deferred.FirstDue(
        from volume in view.Observation.Volumes
        where volume is { Terminating: false, Metadata: not null }
        let change = ClaimMetadata.Of(view.Desired.Cluster).Except(volume.Metadata!)
        where change.Labels.Count + change.Annotations.Count > 0
        select new Step.UpdateClaimMetadata($"updating the labels and annotations of {volume.Name}", volume.Name, volume.Uid, change));
}
