// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>
/// A step of a recovery from quorum loss. Without a quorum, no member list can confirm that the step is safe. Instead, the executor rejects
/// it unless the live resource still has the spec, cluster ID, recovery state and approval from which the step was planned.
/// </summary>
internal abstract record RecoveryStep(string Reason) : Step(Reason)
{
    public override bool IsDestructive => true;

    /// <summary>Records the next state in the status.</summary>
    /// <param name="Identity">IDs that replace the recorded ones in the same update. The replaced cluster ID becomes a former ID.</param>
    public sealed record RecordRecovery(string Reason, RecoveryStatus Next, FreshIdentity? Identity = null) : RecoveryStep(Reason)
    {
        /// <summary>The state of the restore in place that begins this recovery, for the same update.</summary>
        public InPlaceStatus? InPlace { get; init; }

        public override string EventReason => Next.State switch
        {
            RecoveryStates.None => "RecoveryWithdrawn",
            RecoveryStates.Rebuilding => "ClusterReformed",
            var state => $"Recovery{state}",
        };

        public override bool IsWarning => Next.State == RecoveryStates.Proposed;
    }

    /// <summary>Removes the approval annotation, so that it cannot apply to a later proposal.</summary>
    public sealed record RemoveApproval(string Reason, bool IsStale) : RecoveryStep(Reason)
    {
        public override string EventReason => IsStale ? "ApprovalStale" : "ApprovalUsed";

        public override bool IsWarning => IsStale;
    }

    /// <summary>Lists the persistent volume in the status, sets its reclaim policy to Retain, and then deletes the PVC.</summary>
    public sealed record FenceVolume(string Reason, string Claim, string ClaimUid) : RecoveryStep(Reason)
    {
        public override string EventReason => "MemberFenced";
    }

    /// <summary>Deletes a pod whose PVC has been deleted.</summary>
    /// <param name="Force">Whether to proceed without the kubelet's confirmation that the process has ended.</param>
    public sealed record FencePod(string Reason, string Pod, string PodUid, bool Force) : RecoveryStep(Reason)
    {
        public override string EventReason => "MemberFenced";
    }

    /// <summary>Makes the recorded survivor the only voter of the new cluster, and then records its new IDs on its PVC.</summary>
    public sealed record ForceNewCluster(string Reason, string Address, string Claim, string ClaimUid) : RecoveryStep(Reason);

    /// <summary>Restores the original reclaim policy of a fenced volume, which usually deletes it.</summary>
    public sealed record ReleaseVolume(string Reason, FencedVolume Volume) : RecoveryStep(Reason);
}
