// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Reports rolling updates in the <see cref="ConditionTypes.UpToDate"/> condition.</summary>
internal static class RolloutReport
{
    public static Finding Create(ClusterView view)
    {
        if (view.Desired.Problems.Count > 0)
            return new Finding(null, "Invalid", "the spec is invalid");
        // Unlike ClusterView.IsOutdated, this compares with the desired template even while updates are on hold.
        var hash = TemplateHash.Of(view.Template);
        var outdated = view.Slots
            .Where(slot => slot.Pod is { } pod && pod.TemplateHash != hash)
            .Select(slot => slot.Name)
            .ToList();
        if (outdated.Count == 0)
            return new Finding(true, "UpToDate", "every pod has the current template");
        var pods = string.Join(", ", outdated);
        var spec = view.Desired.Cluster.Spec;
        if (spec.Updates.Hold || spec.Paused)
            return new Finding(false, "Held", $"updates are postponed: {pods}");
        return view.CanRoll
            ? new Finding(false, Rollout.Rolling, $"pods with an outdated template: {pods}")
            : new Finding(false, "Queued", $"the update is queued behind other clusters; pods with an outdated template: {pods}");
    }
}
