// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports rolling updates in the <see cref="ConditionTypes.UpToDate"/> condition.</summary>
internal static class RolloutReport
{
    /// <summary>Describes the update that waits for spec.updates.hold, or returns null if there is none.</summary>
    public static string? FindHold(RaftCluster cluster) =>
        cluster is { Spec.Updates.Hold: true, Status.Conditions: { } conditions }
        && conditions.Any(one => one is { Type: ConditionTypes.UpToDate, Reason: "Held" })
            ? "an update of the pods waits for spec.updates.hold"
            : null;

    public static Finding Create(ClusterView view, Rule rule, Step step)
    {
        if (PreconditionRule.FindProblems(view).Count > 0)
            return new Finding(null, "Invalid", "the spec is invalid");
        if (view.Secrets.IsPending)
            return new Finding(false, "Held", "updates wait until the Secrets in spec.tls can be used");

        // Unlike ClusterView.IsOutdated, compare the pods with the desired template even while updates are on hold.
        var outdated = view.Slots
            .Where(slot => slot.Pod is { } pod && pod.TemplateHash != view.DesiredHash)
            .Select(slot => slot.Name)
            .ToList();
        var isHeld = view.Desired.Cluster.Spec is { Updates.Hold: true } or { Paused: true } || view.IsParked;
        var isActive = view.Progress.IsRolling && !isHeld;
        if (outdated.Count == 0)
        {
            // The update counts towards the rollout limit until all updated members are healthy.
            return isActive && !view.IsComplete
                ? new Finding(false, RecordedProgress.Rolling, "waiting for the updated members to become healthy")
                : view.Upgrade.Image != ImageName.Of(view.Desired.Cluster.Spec)
                ? new Finding(false, "Pending", $"the pods keep {view.Upgrade.Image}; see the {ConditionTypes.UpgradeBlocked} condition")
                : new Finding(true, "UpToDate", "every pod has the current template");
        }

        var pods = string.Join(", ", outdated);
        if (isHeld)
            return new Finding(false, "Held", $"updates are postponed: {pods}");
        if (!view.CanUpdatePods)
            return new Finding(false, "Queued", $"the update is queued behind other clusters; pods with an outdated template: {pods}");
        // Count the update as active only once its first step is planned, so that a blocked cluster does not delay other clusters.
        return isActive || (view.IsComplete && rule.Phase == Phases.Updating && step.Changes)
            ? new Finding(false, RecordedProgress.Rolling, $"pods with an outdated template: {pods}")
            : new Finding(
                false, "Pending",
                $"{view.Release.Obstacle ?? "the cluster is not ready for the update"}; pods with an outdated template: {pods}");
    }
}
