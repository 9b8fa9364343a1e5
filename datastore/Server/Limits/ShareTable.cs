// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>Records how much of a <see cref="FairLimiter"/> is in use, in total and by each caller. Not thread-safe.</summary>
/// <param name="charged">If shares have a maximum, the permits also count under this resource in the accounts of their callers.</param>
internal sealed class ShareTable(Limit limit, Resource? charged)
{
    /// <summary>Contains a caller only while it has a waiter or a stake, so it does not grow with past callers.</summary>
    private readonly Dictionary<CallerKey, Share> _shares = [];

    /// <summary>If <see cref="LimitsShares"/>, contains exactly the permits that hold something. Otherwise, it stays empty.</summary>
    private readonly Dictionary<Permit, Stake> _stakes = [];

    /// <summary>The sum of all permits.</summary>
    public long Used { get; private set; }

    /// <summary>The most that one caller can hold with several calls.</summary>
    public long ShareMax => LimitsShares ? limit.Capacity / 4 * 3 : long.MaxValue;

    public IEnumerable<Stake> Stakes => _stakes.Values;

    /// <summary>The other limits need no list of their holders, which saves each write a lookup.</summary>
    private bool LimitsShares => limit.Sharing == Sharing.ThreeQuarters;

    public Share? Find(Permit permit) => _shares.GetValueOrDefault(KeyOf(permit));

    /// <summary>Like <see cref="Find"/>, but returns null without a lookup if shares have no maximum.</summary>
    public Share? FindLimitedShare(Permit permit) => LimitsShares ? Find(permit) : null;

    public Share GetOrAdd(Permit permit)
    {
        var key = KeyOf(permit);
        if (!_shares.TryGetValue(key, out var share))
        {
            share = new Share(key);
            _shares.Add(key, share);
        }

        return share;
    }

    /// <summary>Returns how much other permits must release before this one can grow. It can grow if the result is 0 or less.</summary>
    public long Shortage(Permit permit, long amount) => Shortage(Used, limit.Capacity, permit, amount);

    /// <summary>The same within the caller's share. Null counts as a share that holds nothing.</summary>
    public long ShortageInShare(Share? share, Permit permit, long amount) => Shortage(share?.Held ?? 0, ShareMax, permit, amount);

    /// <summary>Changes the amount of a permit. A negative amount releases.</summary>
    /// <param name="share">The permit's share, if it is already known. That saves a lookup.</param>
    public void Add(Permit permit, long amount, Share? share = null)
    {
        Used += amount;
        permit.Amount += amount;
        limit.Add(amount);
        if (LimitsShares && amount != 0)
            AddToShare(permit, amount, share);
    }

    public void ForgetIfIdle(Share share)
    {
        // Each stake holds something, so a share that holds nothing has no stakes.
        if (share.Held == 0 && share.Waiters.Count == 0)
            _shares.Remove(share.Key);
    }

    private static long Shortage(long held, long bound, Permit permit, long amount)
    {
        // The others cannot release more than they hold. So a lone permit may exceed the bound, instead of waiting forever.
        var aboveBound = held + amount - bound;
        var heldByOthers = held - permit.Amount;
        return Math.Min(aboveBound, heldByOthers);
    }

    private void AddToShare(Permit permit, long amount, Share? share)
    {
        if (!_stakes.TryGetValue(permit, out var stake))
        {
            stake = new Stake(permit, share ?? GetOrAdd(permit), permit.Caller?.Holder);
            _stakes.Add(permit, stake);
        }

        stake.Share.Held += amount;
        if (charged is { } resource)
            stake.Holder?.Add(resource, amount);
        if (permit.Amount == 0)
            _stakes.Remove(permit);
        ForgetIfIdle(stake.Share);
    }

    /// <summary>The user can become known later. A permit stays in the share from which it first took something.</summary>
    private CallerKey KeyOf(Permit permit)
    {
        if (_stakes.TryGetValue(permit, out var stake))
            return stake.Share.Key;
        return permit.Caller?.GetKey(limit.Sharing) ?? default;
    }
}
