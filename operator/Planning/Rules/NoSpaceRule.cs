// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Disarms the NOSPACE alarm once space has been freed or the quota has been increased. As in etcd, members raise this alarm but never
/// disarm it themselves.
/// </summary>
internal static class NoSpaceRule
{
    /// <summary>
    /// The fraction of the quota below which the alarm is disarmed. The headroom prevents the alarm from being raised again immediately.
    /// </summary>
    private const double UsageMax = 0.9;

    public static Step? Decide(ClusterView view)
    {
        if (!view.HasNoSpaceAlarm)
            return null;
        // Require a status from every member, because an unreachable member could still be over its quota.
        var hasSpace = view.Slots.Where(slot => slot.Member is not null).All(slot =>
            slot.Identity?.Status is { QuotaBytes: > 0 } status && status.StoreBytes < UsageMax * status.QuotaBytes);
        return hasSpace ? new Step.DisarmNoSpaceAlarm("every member uses less than 90 % of its quota") : null;
    }
}
