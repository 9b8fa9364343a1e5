// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Decides whether a member's data is permanently lost. An unreachable member or node is never sufficient evidence.</summary>
internal static class LossEvidence
{
    public const string Damage = "its data is damaged";

    /// <summary>Returns the evidence that the slot no longer has the member's data, or null if the member may return.</summary>
    /// <param name="member">The expected member, or null to accept any member of <paramref name="cluster"/>.</param>
    public static string? Find(ClusterView view, MemberSlot? slot, ClusterId? cluster, MemberId? member) => slot switch
    {
        { Identity: { } identity } when identity.ClusterId != cluster => $"its volume contains data of cluster {identity.ClusterId}",
        // The expected ID comes from the status, which can be older than the annotation on the PVC.
        { Identity.MemberId: var actual } => member is null || actual == member || actual == slot.Volume?.MemberId
            ? null
            : $"its volume contains data of member {actual}",
        { Probe: MemberProbe.Uninitialized } => "its volume is empty",
        null or { Volume: null or { Terminating: true } } => "its PVC was deleted",
        _ when slot.IsUninitialized(view.Desired.Uid) => "its PVC was replaced",
        _ => FindUnusable(view, slot),
    };

    /// <summary>Returns the reason no server can start on the slot's volume, or null if there is none.</summary>
    public static string? FindUnusable(ClusterView view, MemberSlot slot) => slot.Volume?.Loss
        ?? (DamagedMemberRule.FindPersistentExitCode(view, slot) == DamagedMemberRule.DataDamaged ? Damage : null);
}
