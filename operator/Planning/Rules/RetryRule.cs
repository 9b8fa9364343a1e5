// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Waits for deferred steps at the points of the rule list beyond which no rule can do without them.</summary>
internal static class RetryRule
{
    /// <summary>Returns a rule that waits while a step is deferred and the condition holds.</summary>
    public static Rule While(Func<ClusterView, bool> isBlocked) => new("retry", view =>
        view.Deferred.All is [.., { Step: var step }] && isBlocked(view)
            ? new Step.Wait($"waiting to retry this step: {step.Reason}", RequeueIntervals.Medium)
            : null);

    /// <summary>An update that the API server accepts but modifies is as complete as it can be.</summary>
    public static bool HasUnfinishedSteps(ClusterView view) =>
        view.Deferred.All.Any(deferred => deferred is not { Step: Step.UpdateObject, Error: null }) || !Dependencies.CanReplacePods(view);
}
