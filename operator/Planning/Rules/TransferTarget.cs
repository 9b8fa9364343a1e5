// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Rules;

/// <summary>Selects the next leader before the current one restarts or is removed.</summary>
internal static class TransferTarget
{
    /// <summary>
    /// Returns a healthy voter that has caught up, or null if there is none. Prefers members that will not be replaced and are no
    /// canaries, then those with the current pod template, then the lowest ordinal, which is removed last when the cluster is scaled in.
    /// </summary>
    /// <param name="mustBeUpdated">Whether the target must have the current pod template.</param>
    /// <param name="below">Exclusive upper bound for the target's ordinal. Defaults to the desired number of members.</param>
    public static MemberSlot? Select(ClusterView view, bool mustBeUpdated, int? below = null) =>
        view.Slots
            .Where(slot => slot is { IsVoter: true, IsLeader: false, Healthy: true, CaughtUp: true })
            .Where(slot => slot.Ordinal < (below ?? view.Size) && !(mustBeUpdated && view.Release.MayRestart(slot)))
            .OrderBy(slot => slot.Pod!.ReplacementRequested)
            .ThenBy(slot => UpgradeRule.IsCanary(view, slot))
            .ThenBy(view.Move.MustLeave)
            .ThenBy(view.IsOutdated)
            .ThenBy(slot => slot.Ordinal)
            .FirstOrDefault();
}
