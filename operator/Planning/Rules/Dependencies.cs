// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Rules;

/// <summary>The kinds of work that a deferred step can block.</summary>
[Flags]
internal enum Work
{
    None = 0,
    Recovery = 1,
    Bootstrap = 2,
    ReplacePods = 4,
    AddMembers = 8,
    RestartMembers = 16,
    Upkeep = 32,
    All = ~0,
}

/// <summary>The results of earlier rules on which later rules rely. They can be missing only while a step is deferred.</summary>
internal static class Dependencies
{
    public static bool Blocks(ClusterView view, Work work) => view.Deferred.Any(step => (BlockedBy(step) & work) != 0);

    /// <summary>Whether the StatefulSet is missing, or its new pods would accept the data of former clusters.</summary>
    public static bool LacksStatefulSet(ClusterView view) => view.Observation.StatefulSet is not { } existing
        || (view.Deferred.Any(step => step is Step.UpdateObject { Target: V1StatefulSet }) && !StatefulSetRule.HasFencing(view, existing));

    public static bool BlocksRecovery(ClusterView view) => IsRecovering(view) && Blocks(view, Work.Recovery);

    /// <summary>Whether a deleted pod would return with the current template, its ServiceAccount and its certificates.</summary>
    public static bool CanReplacePods(ClusterView view) => view.HasCurrentTemplate && !Blocks(view, Work.ReplacePods);

    public static bool CanReplaceClaimTemplate(ClusterView view) =>
        CanReplacePods(view) && Precedence.Allows(DueChange.ClaimTemplate, view.Ongoing);

    /// <summary>The membership changes one member at a time.</summary>
    public static bool HasNoLearner(ClusterView view) => !view.Members.Any(member => member.IsLearner);

    public static bool CanScaleIn(ClusterView view) => HasNoLearner(view) && DamagedMemberRule.FindDamagedVoters(view).Count == 0;

    public static bool CanAddMembers(ClusterView view) => HasNoLearner(view) && view.HasIntactLeader && !Blocks(view, Work.AddMembers);

    /// <summary>Healthy members restart only after all membership changes.</summary>
    public static bool CanRestartMembers(ClusterView view) =>
        CanReplacePods(view) && CanAddMembers(view) && !Blocks(view, Work.RestartMembers);

    public static bool IsRecovering(ClusterView view) =>
        view.Status.Recovery?.State is RecoveryStates.Approved or RecoveryStates.Fencing or RecoveryStates.Reforming;

    /// <summary>An update that the API server modifies is as complete as it can be. A policy may forbid annotating pods.</summary>
    public static bool HasUnfinishedSteps(ClusterView view) =>
        view.Deferred.All.Any(deferred => deferred is not ({ Step: Step.UpdateObject, Error: null } or { Step: Step.ProtectPod }))
        || !CanReplacePods(view);

    /// <summary>Returns the work that must wait while a step is deferred. A step that is not listed here blocks everything.</summary>
    private static Work BlockedBy(Step step) => step switch
    {
        Step.IssueCertificates or Step.CreateObject { Target: V1ServiceAccount } => Work.ReplacePods,
        Step.DeletePod => Work.Recovery,
        BootstrapStep => Work.Bootstrap,
        UpgradeStep => Work.Upkeep,

        // A learner copies the leader's data, so a suspect leader must step down first.
        Step.MoveLeader => Work.AddMembers,
        Step.RemoveMember or Step.RetainVolume or Step.ScaleStatefulSet => Work.RestartMembers,

        // The rules that depend on these steps check the result in the observation.
        Step.RecordClusterIdentity or Step.RecordBootstrapped or Step.InitializeMember or Step.AddLearner or Step.PromoteLearner
            or Step.CreateObject or Step.UpdateObject or Step.RecreateStatefulSet or Step.DeleteVolumeClaim or RecoveryStep
            or InPlaceStep => Work.None,

        // No rule depends on these steps.
        Step.RetainAuthority or Step.DeleteDisruptionBudget or Step.DisarmCorruptAlarm or Step.DisarmNoSpaceAlarm or Step.ResizeVolume
            or Step.AdoptVolumeClaim or Step.UpdateClaimMetadata or Step.RecordHistory or Step.DrainMember or Step.StartVolumeTrial
            or Step.EndVolumeTrial or Step.ClearMoveApproval or Step.ProtectPod or StandbyStep => Work.None,
        _ => Work.All,
    };
}
