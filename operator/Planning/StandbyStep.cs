// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning;

/// <summary>A step for a standby. The executor rejects it if the <see cref="PlanBasis"/> has changed.</summary>
internal abstract record StandbyStep(string Reason) : Step(Reason)
{
    public sealed record ApplyFollowAgent(string Reason, V1Deployment Deployment) : StandbyStep(Reason);

    public sealed record DeleteFollowAgent(string Reason, string Uid) : StandbyStep(Reason);

    /// <summary>Creates the <see cref="Observation.FreezeRecord"/>.</summary>
    public sealed record RecordFreeze(string Reason, V1Secret Record) : StandbyStep(Reason);

    public sealed record ForgetFreeze(string Reason, string Uid) : StandbyStep(Reason);

    /// <summary>Annotates a PVC of another cluster in the namespace.</summary>
    public sealed record MarkReplaced(string Reason, string Claim, string ClaimUid, Observation.ReplacementRecord Record)
        : StandbyStep(Reason);

    /// <summary>Passes a user's request to the members, which check it again.</summary>
    public sealed record RequestPromotion(string Reason, PromotionRequest Request, TimeSpan Timeout) : StandbyStep(Reason);

    /// <summary>Removes the annotation, so that a request that was rejected cannot take effect later.</summary>
    public sealed record EndPromotionRequest(string Reason, bool WasRejected) : StandbyStep(Reason)
    {
        public override bool IsWarning => WasRejected;
    }
}
