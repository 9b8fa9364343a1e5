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
            is not { Pod: { } pod } leaving || !CanDrain(leaving))
            return step;
        if (DrainingFor(leaving) is not { } elapsed)
            return view.Deferred.FirstDue(Drain(leaving)) ?? step;
        if (leaving.Ordinal >= view.Size && view.Deferred.FirstDue(DrainNextSurplus(view)) is { } next)
            return next;

        // The node's clock dates the change, and may be ahead.
        var remaining = pod is { Ready: false, ReadyChangedAt: { } unreadyAt } ? unreadyAt + RoutingTime - view.Now : RoutingTime;
        return remaining <= TimeSpan.Zero || elapsed >= DrainTimeout
            ? removal with { Drained = pod }
            : new Step.Wait($"{pod.Name} is leaving the client Service", remaining < RoutingTime ? remaining : RoutingTime);
    }

    /// <summary>
    /// The members that scaling in removes leave the Service together. A quorum stays in it, because the disruption budget does not protect
    /// unready pods.
    /// </summary>
    private static Step.DrainMember? DrainNextSurplus(ClusterView view)
    {
        var staying = view.Slots.Where(slot => slot is { IsVoter: true, Healthy: true } && DrainingFor(slot) is null).ToList();
        var surplus = staying.LastOrDefault(slot => slot.Ordinal >= view.Size && !slot.IsLeader && CanDrain(slot));
        return surplus is not null && staying.Count > Quorum.Size(view.VoterCount) ? Drain(surplus) : null;
    }

    private static bool CanDrain(MemberSlot slot) => slot is { IsVoter: true, Healthy: true };

    private static TimeSpan? DrainingFor(MemberSlot slot) => slot.Identity?.Status?.DrainingFor;

    private static Step.DrainMember Drain(MemberSlot slot) => new($"taking {slot.Name} out of the client Service", slot.Pod!);
}
