// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Waits until all members are healthy voters that have caught up. This rule applies when no earlier rule can repair the cluster.
/// </summary>
internal static class HealthRule
{
    public static Step? Decide(ClusterView view)
    {
        var unhealthy = view.Slots.FirstOrDefault(slot => slot.Ordinal < view.Replicas && !slot.IsCurrent);
        return unhealthy is null ? null : WaitFor(view, unhealthy);
    }

    public static Step.Wait WaitFor(ClusterView view, MemberSlot unhealthy) =>
        new($"waiting for {unhealthy.Name}: {Explain(view, unhealthy)}", RequeueIntervals.Short);

    /// <summary>Whether the pod, the node or the member itself reports something that does not pass by itself.</summary>
    public static bool HasKnownFault(ClusterView view, MemberSlot slot) =>
        slot.Trouble is not null || slot.Ailment is { IsPassing: false } || view.Observation.Outages.ContainsKey(slot.Ordinal);

    /// <summary>Returns why a member is not healthy, or has not caught up.</summary>
    public static string Explain(ClusterView view, MemberSlot unhealthy)
    {
        var cause = LostPodRule.DescribeOutage(view, unhealthy) ?? unhealthy.Ailment?.Description ?? CatchUp.Describe(view, unhealthy);
        return cause ?? unhealthy.Delay ?? unhealthy.Pod switch
        {
            null => "the pod does not exist",
            { Ready: false } => "the pod is not ready",
            _ => "the member has not caught up with the leader",
        };
    }
}
