// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Takes a healthy voter out of the client Service before its removal, whichever rule has planned that.</summary>
internal static class RemovalGuard
{
    /// <summary>The time in which the nodes update their routes for a Service. A pod's timestamps are rounded down to seconds.</summary>
    private static readonly TimeSpan RoutingTime = TimeSpan.FromSeconds(3);

    /// <summary>A kubelet that does not report must not block the removal. The member ends its drain after twice this time.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    public static Step? Check(ClusterView view, Step? step)
    {
        if (step is not Step.RemoveMember removal || view.Slots.FirstOrDefault(slot => slot.Member?.Id == removal.MemberId)
            is not { IsVoter: true, Healthy: true, Pod: { } pod, Identity.Status: { IsReady: not null } report })
            return step;
        if (report.DrainingFor is not { } elapsed)
            return view.Deferred.FirstDue(new Step.DrainMember($"taking {pod.Name} out of the client Service", pod)) ?? step;
        return (!pod.Ready && view.Now - pod.ReadyChangedAt >= RoutingTime) || elapsed >= DrainTimeout
            ? removal with { Drained = pod }
            : new Step.Wait($"{pod.Name} is leaving the client Service", RequeueIntervals.Short);
    }
}
