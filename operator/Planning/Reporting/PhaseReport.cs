// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Derives the phase from the rule that returned the next step and from the conditions.</summary>
internal static class PhaseReport
{
    /// <summary>Returns one of <see cref="Phases"/>.</summary>
    public static string Create(ClusterView view, Rule rule, IReadOnlyList<ClusterCondition> conditions)
    {
        if (rule.Phase is Phases.Deleting or Phases.Invalid)
            return rule.Phase;
        if (IsTrue(conditions, ConditionTypes.QuorumLost))
            return Phases.QuorumLost;
        if (rule.Phase == Phases.Paused)
            return Phases.Paused;
        if (view.IsParked)
            return Phases.Hibernated;
        if (view.Pause is not null || view.IsReplacingInPlace)
            return Phases.Restoring;
        if (!view.Bootstrapped || conditions.Any(IsCreating))
            return Phases.Creating;
        if (view.IsWaking && !IsTrue(conditions, ConditionTypes.Degraded))
            return Phases.Waking;
        if (Finding.Read(conditions, ConditionTypes.Available)!.Reason == StartObstacle.Replaced)
            return Phases.Degraded;
        var absent = view.Slots.Where(slot => slot.Ordinal < view.Desired.Replicas && !slot.IsCurrent).ToList();
        var hasNoOtherFault = Finding.Read(conditions, ConditionTypes.Degraded)!.Reason == ConditionReport.MemberUnhealthy;
        if (view.Move.IsActive && (!IsTrue(conditions, ConditionTypes.Degraded)
            || (hasNoOtherFault && rule.Phase != Phases.Healing && absent.TrueForAll(ConditionReport.IsJoining))))
            return Phases.Moving;
        if (rule.Phase is null && hasNoOtherFault && absent.TrueForAll(view.IsRestarting))
            return Phases.Updating;

        // Replacing a member takes the same steps as scaling out, so use the previous phase to distinguish the two cases.
        var isReplacing = view.VoterCount < view.Desired.Replicas && view.Status.Phase is Phases.Healing or Phases.Degraded;
        if (rule.Phase == Phases.Scaling && isReplacing)
            return Phases.Healing;

        // Scaling includes steps of rules without a phase, such as an update of the disruption budget.
        if (rule.Phase is null && view is { HasQuorum: true, Status.Phase: Phases.Scaling } && !view.IsComplete
            && view.Slots.All(slot => !slot.IsVoter || slot.Healthy || slot.ReportsReady))
            return Phases.Scaling;
        var isDegraded = IsTrue(conditions, ConditionTypes.Degraded) || IsTrue(conditions, ConditionTypes.NoSpace);
        return rule.Phase ?? (isDegraded ? Phases.Degraded : Settled(view.StandbyStatus));
    }

    /// <summary>Names the decision that a cluster waits for, unless the phase already does.</summary>
    public static string Summarize(string phase, IReadOnlyList<ClusterCondition> conditions) =>
        phase is not (Phases.QuorumLost or Phases.Invalid or Phases.Paused or Phases.Deleting or StandbyPhases.Stalled)
        && Finding.Read(conditions, ConditionTypes.Stalled) is { Status: true } stall
            ? $"{ConditionTypes.Stalled}:{stall.Reason}"
            : phase;

    private static string Settled(FollowStatus? standby) =>
        standby.IsPromoting() ? StandbyPhases.Following : standby.RejectsWrites() ? standby!.Phase! : Phases.Running;

    private static bool IsCreating(ClusterCondition condition) =>
        condition is { Type: ConditionTypes.Degraded, Reason: ConditionReport.Creating };

    private static bool IsTrue(IReadOnlyList<ClusterCondition> conditions, string type) =>
        conditions.Any(condition => condition.Type == type && condition.Status == "True");
}
