// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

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
        (ConditionTypes.SpecValid, "False", 0), (ConditionTypes.QuorumLost, "True", 0), (ConditionTypes.NoSpace, "True", 60),
        (ConditionTypes.ObjectsOwned, "False", 60), (ConditionTypes.BootstrapFailed, "True", 60),
        (ConditionTypes.UpgradeBlocked, "True", 60),
    ];

    public static ReadyState Create(ClusterView view, Rule rule, Step step, IReadOnlyList<ClusterCondition> conditions)
    {
        Finding Read(string type) => Finding.Read(conditions, type)!;

        var now = view.Now.UtcDateTime;
        foreach (var (type, status, seconds) in Stalls)
        {
            if (conditions.FirstOrDefault(one => one.Type == type && one.Status == status) is { } problem)
                return ReadyState.Of(Read(type) with { Status = false }, now >= problem.LastTransitionTime?.AddSeconds(seconds));
        }

        if (Read(ConditionTypes.StorageResized) is { Reason: "ClassCannotExpand" or "ExpansionRejected" } fixedSize)
            return ReadyState.Stalled(fixedSize);

        foreach (var slot in view.Slots)
        {
            if (Rules.CatchUp.FindObstacle(view, slot) is { } obstacle)
                return ReadyState.Stalled(new(false, "NotCatchingUp", $"{slot.Name}: {obstacle}"));
        }

        var available = Read(ConditionTypes.Available);
        if (step is Step.Nothing || rule.Phase == Phases.Paused || HasReachedSpec(view))
        {
            return available.Status == true && FindPendingAccess(view) is { } pending
                ? ReadyState.Reconciling(pending)
                : new(available.Status == true ? new(true, "Ready", "the cluster accepts writes") : available);
        }

        // A leader can reject a membership change for a moment, so a rejection counts only after a while.
        if (conditions.FirstOrDefault(one => one is { Type: ConditionTypes.StepFailing, Status: "True", Reason: "Rejected" }) is { } stuck)
            return ReadyState.Of(Read(stuck.Type) with { Status = false }, now >= stuck.LastTransitionTime?.AddSeconds(60));

        // An autoscaler can take minutes to add a node, so an unscheduled pod does not count.
        var degraded = Read(ConditionTypes.Degraded);
        return degraded.Status == true && view.Slots.FirstOrDefault(slot => IsFailing(view, slot)) is { } failing
            ? ReadyState.Stalled(new(false, "PodTrouble", $"{failing.Name}: {failing.Trouble}"))
            : ReadyState.Reconciling(new(false, "Progressing", step.Reason));
    }

    private static bool IsFailing(ClusterView view, MemberSlot slot) =>
        slot.Pod is { Problem: not null, Node: not null, Terminating: false } pod && !view.IsOutdated(slot)
        && view.Now - (pod.ReadyChangedAt ?? pod.CreatedAt) >= Rules.StuckPodRule.StartTimeout;

    private static bool HasReachedSpec(ClusterView view) => view.Status.Conditions is { } previous
        && previous.Any(one => one.Type == ConditionTypes.Ready && one.ObservedGeneration == view.Desired.Cluster.Metadata.Generation)
        && !previous.Any(one => one.Type is ConditionTypes.Reconciling or ConditionTypes.Stalled);

    private static Finding? FindPendingAccess(ClusterView view) =>
        view.Desired.Cluster.Spec is { Auth: { Enabled: { } isEnabled } auth, Paused: false }
        && (isEnabled != (view.Status.Access?.AuthEnabled == true)
            || (isEnabled && auth.RootPasswordSecretRef is not null && view.Status.Access?.RootPassword != true))
            ? new(false, "AccessPending", view.Status.Access?.Problem ?? "spec.auth has not been applied yet")
            : null;
}
