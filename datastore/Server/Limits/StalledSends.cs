// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Chooses the stalled sends to end for a waiter. A send is stalled if its client has stopped reading (<see cref="CallLimits.IsStalled"/>).
/// A client may do that for as long as it likes, so its call ends only if a waiter needs the memory, and the stalled sends have enough.
/// </summary>
internal static class StalledSends
{
    /// <summary>Returns enough stalled calls to cover the waiter's shortage. If even all of them hold too little, returns none.</summary>
    public static List<Caller> Choose(ShareTable shares, Waiter waiter, long now)
    {
        // Calls that have already been ended come first, because their memory is about to return. Then the largest do.
        var stalled = shares.Stakes
            .Where(stake => stake.Call?.IsStalled(now) is true)
            .OrderByDescending(static stake => (stake.Call!.IsEnded, stake.Permit.Amount))
            .ToList();
        List<Stake> chosen = [];

        // Only the caller's own sends can free a part of its share.
        var own = stalled.FindAll(stake => stake.Share == waiter.Share);
        if (!TryCover(shares.ShortageInShare(waiter.Share, waiter.Permit, waiter.Amount), own, chosen))
            return [];

        var remaining = stalled.Except(chosen).ToList();
        if (!TryCover(shares.Shortage(waiter.Permit, waiter.Amount), remaining, chosen))
            return [];

        return chosen.ConvertAll(static stake => stake.Permit.Caller!);
    }

    /// <summary>Adds candidates to the chosen sends, until these hold the needed amount. Returns false if they never do.</summary>
    private static bool TryCover(long needed, List<Stake> candidates, List<Stake> chosen)
    {
        var covered = chosen.Sum(static stake => stake.Permit.Amount);
        foreach (var candidate in candidates)
        {
            if (covered >= needed)
                break;
            chosen.Add(candidate);
            covered += candidate.Permit.Amount;
        }

        return covered >= needed;
    }
}
