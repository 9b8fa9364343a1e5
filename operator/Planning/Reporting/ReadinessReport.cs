// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Reporting;

/// <summary>
/// Decides whether a RaftCluster is ready: it has reached its spec once, and accepts writes. The repair of a member does not change that,
/// so it does not hold up the deployments that depend on the cluster, unless the member cannot catch up.
/// </summary>
internal static class ReadinessReport
{
    /// <summary>The conditions that call for a user, with the seconds for which they may last before that counts.</summary>
    private static readonly (string Type, string Status, int Seconds)[] Stalls =
    [
        (ConditionTypes.SpecValid, "False", 0), (ConditionTypes.RepairBlocked, "True", 0), (ConditionTypes.QuorumLost, "True", 0),
        (ConditionTypes.NoSpace, "True", 60), (ConditionTypes.ObjectsOwned, "False", 60), (ConditionTypes.BootstrapFailed, "True", 60),
        (ConditionTypes.UpgradeBlocked, "True", 60),
    ];

    public static ReadyState Create(ClusterView view, Rule rule, Step step, IReadOnlyList<ClusterCondition> conditions)
    {
        Finding Read(string type) => Finding.Read(conditions, type)!;

        var now = view.Now.UtcDateTime;
        var repairedAt = FindRepairEnd(view, conditions);

        // This comes first, because Secrets that lock the operator out look like a lost quorum.
        if ((view.Secrets.Refusal ?? view.Secrets.Mismatch) is { } distrust)
            return ReadyState.Stalled(new(false, "SecretsNotTrusted", distrust));
        if (StartReport.Explain(view) is { } block && block.Reason
            is StartObstacle.Replaced or StartObstacle.EmptyVolumes or StartObstacle.EarlierBackups or StartObstacle.StoreUnreadable)
            return ReadyState.Stalled(block);
        foreach (var (type, status, seconds) in Stalls.Where(stall => !view.IsParked || stall.Type == ConditionTypes.SpecValid))
        {
            // The change that gives a full cluster more space must not fail because the cluster is full.
            if (conditions.FirstOrDefault(one => one.Type == type && one.Status == status) is not { } problem
                || (type == ConditionTypes.NoSpace && repairedAt is null))
                continue;
            var since = type == ConditionTypes.NoSpace && repairedAt > problem.LastTransitionTime ? repairedAt : problem.LastTransitionTime;
            return ReadyState.Of(Read(type) with { Status = false }, now >= since?.AddSeconds(seconds));
        }

        if (HibernationReport.FindLoss(view) is { } loss)
            return ReadyState.Stalled(new(false, "VolumesLost", loss));
        if (view.IsParked)
        {
            return view.Observation.Pods.IsEmpty
                ? new(new(true, Phases.Hibernated, "the cluster is parked, as its spec requires"))
                : ReadyState.Reconciling(new(false, "Progressing", step.Reason));
        }

        // A source or an agent that restarts interrupts the standby only for a moment.
        if (conditions.FirstOrDefault(StandbyReport.IsProblem) is { } stop
            && (stop.Reason is StandbyPhases.Stalled or StandbyReport.Unwatched || now >= stop.LastTransitionTime?.AddSeconds(60)))
            return ReadyState.Stalled(Read(stop.Type));
        if (FindVolumeObstacle(view, conditions) is { } fixedSize)
            return ReadyState.Stalled(fixedSize);
        if (FindRejection(view) is { } rejection)
            return ReadyState.Stalled(new(false, PodTrouble.IsClaimRejection(rejection) ? "ClaimRejected" : "PodRejected", rejection));

        foreach (var slot in view.Slots)
        {
            if (Rules.CatchUp.FindObstacle(view, slot) is { } obstacle)
                return ReadyState.Stalled(new(false, "NotCatchingUp", $"{slot.Name}: {obstacle}"));
        }

        var available = Read(ConditionTypes.Available);
        var failing = view.Slots.FirstOrDefault(slot => IsFailing(view, slot));

        // A sidecar that crashes is ready for a moment, so the cluster may have reached its spec before it failed.
        if (step is Step.Nothing || rule.Phase == Phases.Paused || (HasReachedSpec(view) && (available.Status == true || failing is null)))
        {
            return available.Status == true && FindPendingAccess(view) is { } pending ? ReadyState.Reconciling(pending)
                : Read(ConditionTypes.NoSpace).Status == true ? ReadyState.Reconciling(Read(ConditionTypes.NoSpace) with { Status = false })
                : new(available.Status == true ? new(true, "Ready", Describe(view.StandbyStatus)) : available);
        }

        // A leader can reject a membership change for a moment, so a rejection counts only after a while.
        if (conditions.FirstOrDefault(one => one is { Type: ConditionTypes.StepFailing, Status: "True", Reason: "Rejected" }) is { } stuck)
            return ReadyState.Of(Read(stuck.Type) with { Status = false }, now >= stuck.LastTransitionTime?.AddSeconds(60));

        // An autoscaler can take minutes to add a node, so an unscheduled pod counts only much later, and only if it has no member yet.
        failing ??= view.Slots.FirstOrDefault(slot =>
            view.MembersKnown && !slot.IsVoter && slot.IsStuckAt(view.Now, ClusterGrowth.LongPatience));
        var degraded = Read(ConditionTypes.Degraded);
        return (degraded.Status == true || view.Move.IsActive) && failing is not null
            ? ReadyState.Stalled(new(false, "PodTrouble", $"{failing.Name}: {failing.Trouble}"))
            : ReadyState.Reconciling(new(false, "Progressing", Read(ConditionTypes.Progressing).Message));
    }

    private static string Describe(FollowStatus? standby) =>
        standby.RejectsWrites() ? "the cluster rejects writes; see the condition Following" : "the cluster accepts writes";

    /// <summary>Returns when the last expansion, move or rolling update has ended, or null while one is in progress.</summary>
    private static DateTime? FindRepairEnd(ClusterView view, IReadOnlyList<ClusterCondition> conditions)
    {
        var changes = conditions
            .Where(one => one.Type is ConditionTypes.StorageResized or ConditionTypes.MovingVolumes or ConditionTypes.UpToDate).ToList();
        return !view.Desired.Cluster.Spec.Paused
            && changes.Exists(one =>
                one.Reason is VolumeReport.Resizing or Phases.Moving or RecordedProgress.Rolling or "Pending" or "Queued")
                ? null
                : changes.Max(one => one.LastTransitionTime);
    }

    /// <summary>An autoscaler can take minutes to add a node for a move, so only a withdrawal or a lasting warning counts.</summary>
    private static Finding? FindVolumeObstacle(ClusterView view, IReadOnlyList<ClusterCondition> conditions) =>
        (Finding.Read(conditions, ConditionTypes.StorageResized), Finding.Read(conditions, ConditionTypes.MovingVolumes)) switch
        {
            ({ Reason: "ClassCannotExpand" or "ExpansionRejected" } fixedSize, _) => fixedSize,
            _ when view.Move.Refusal is { } refusal => new(false, VolumeReport.TooSmall, refusal),
            (_, { Reason: VolumeReport.CannotStart } stuck)
                when (view.Growth.Obstacle ?? view.Observation.VolumeTrial.Problem) is not null => stuck,
            (_, { Reason: VolumeReport.CannotStart } stuck) when view.Slots.Any(slot => slot is { IsVoter: false, Warning: not null }
                && view.Now - slot.Pod?.CreatedAt >= MemberSlot.StartTimeout) => stuck,
            _ => null,
        };

    /// <summary>Returns why Kubernetes rejects the current template, from a dry run or from the StatefulSet's own attempts.</summary>
    private static string? FindRejection(ClusterView view) =>
        view.PodRejection is { } cause ? PodTrouble.DescribeRejection(cause)
        : view.Deferred.History.Attempts.Find(attempts => PodTrouble.IsRejection(attempts.Error)) is { } held && !view.HasCurrentTemplate
            ? held.Error
        : view.Slots.FirstOrDefault(slot => slot is { Pod: null, Warning: not null }) is { } missing && view.HasCurrentTemplate
            ? $"{missing.Name}: {missing.Warning}"
            : null;

    private static bool IsFailing(ClusterView view, MemberSlot slot) =>
        slot.Pod is { Problem: not null, Node: not null, Terminating: false } pod && !view.IsOutdated(slot)
        && view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) >= MemberSlot.StartTimeout;

    private static bool HasReachedSpec(ClusterView view) => view.Status.Conditions is { } previous
        && previous.Any(one => one.Type == ConditionTypes.Ready && one.ObservedGeneration == view.Desired.Cluster.Metadata.Generation)
        && !previous.Any(one => one.Type is ConditionTypes.Reconciling or ConditionTypes.Stalled);

    private static Finding? FindPendingAccess(ClusterView view) =>
        view.Desired.Cluster.Spec is { Auth: { Enabled: { } isEnabled } auth, Paused: false } && !view.StandbyStatus.RejectsWrites()
        && (isEnabled != (view.Status.Access?.AuthEnabled == true)
            || (isEnabled && auth.RootPasswordSecretRef is not null && view.Status.Access?.RootPassword != true))
            ? new(false, "AccessPending", view.Status.Access?.Problem ?? "spec.auth has not been applied yet")
            : null;
}
