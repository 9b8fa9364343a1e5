// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Expands the volumes. This rule does not require a quorum, because a full disk may have caused the outage. The PVCs are expanded one by
/// one, and then <see cref="ClaimRule"/> gives future PVCs the new size. The process can safely be interrupted at any point.
/// </summary>
internal static class VolumeExpansionRule
{
    public static Step? ExpandClaim(ClusterView view)
    {
        var size = view.Desired.StorageSize;
        return view.Deferred.FirstDue(FindSmallClaims(view).Where(volume => volume.Expandable != false).Select(
            claim => new Step.ResizeVolume($"expanding {claim.Name} from {claim.Requested} to {size}", claim.Name, claim.Uid, size)));
    }

    /// <summary>Returns the PVCs that request less storage than the spec requires, except those that a move replaces.</summary>
    public static IEnumerable<VolumeView> FindSmallClaims(ClusterView view) => view.Observation.Volumes.Where(volume =>
        !volume.Terminating && volume.Requested is { } requested && requested.ToDecimal() < view.Desired.StorageSize.ToDecimal()
        && !view.Move.IsObsolete(volume));
}
