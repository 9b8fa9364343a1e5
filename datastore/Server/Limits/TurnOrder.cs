// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Sorts the waiters of a <see cref="FairLimiter"/> by their turns. Each caller's waiters form a queue, and the queues take turns, so a
/// quiet caller does not wait behind a busy one. Not thread-safe.
/// </summary>
/// <remarks>
/// This is self-clocked fair queueing (Golestani, INFOCOM 1994). The first waiter of each queue has a tag: its cost, plus the clock at
/// the queue's last turn or at its beginning. The smallest tag is served first, and the clock then advances to that tag. The cost is the
/// amount, with a factor for IPv6 networks. A small amount thus goes before a large one, but not forever, because the tags of later waiters
/// grow with the clock.
/// </remarks>
internal sealed class TurnOrder
{
    /// <summary>The tag of a permit that already holds something. It goes first, because other waiters may need its release.</summary>
    private const long GrowingTag = -1;

    /// <summary>Contains exactly the shares that have waiters. A share's turn changes only while it is outside this set.</summary>
    private readonly SortedSet<Share> _shares = new(Comparer<Share>.Create(static (left, right) => left.Turn.CompareTo(right.Turn)));

    /// <summary>The highest tag that has been served. It never decreases.</summary>
    private long _clock;

    /// <summary>The number of waiters so far. Each gets its own number, so equal tags are served in the order of arrival.</summary>
    private long _arrivals;

    public bool IsEmpty => _shares.Count == 0;

    /// <summary>The shares that have waiters, in the order of their turns.</summary>
    public IReadOnlyCollection<Share> Shares => _shares;

    /// <summary>The waiter with the smallest tag. The limiter skips it if its caller has used up its share.</summary>
    public Waiter? First => _shares.Min?.FirstWaiter;

    public Waiter Add(Share share, Permit permit, long amount)
    {
        if (share.Waiters.Count == 0)
            share.Start = _clock; // a caller saves up no turns while it does not wait
        else
            _shares.Remove(share);

        var waiter = new Waiter(permit, amount, share, _arrivals);
        _arrivals++;
        if (IsGrowing(waiter))
            share.Waiters.AddFirst(waiter.Node);
        else
            share.Waiters.AddLast(waiter.Node);

        Schedule(share);
        return waiter;
    }

    /// <summary>Charges a share for serving its first waiter. A waiter that leaves without its turn costs nothing.</summary>
    public void BeginTurn(Share share)
    {
        _clock = Math.Max(_clock, share.Turn.Tag);
        share.Start = _clock;
    }

    public void Remove(Waiter waiter)
    {
        var share = waiter.Share;
        _shares.Remove(share);
        share.Waiters.Remove(waiter.Node);
        Schedule(share);
    }

    private static bool IsGrowing(Waiter waiter) => waiter.Permit.Amount > 0;

    /// <summary>Enters a share into the order, at the tag of its first waiter.</summary>
    private void Schedule(Share share)
    {
        if (share.FirstWaiter is not { } first)
            return;

        var tag = IsGrowing(first) ? GrowingTag : share.Start + GetCost(first);
        share.Turn = (tag, first.Arrival);
        _shares.Add(share);
    }

    /// <summary>A caller pays for all waiting callers of its network, so that more addresses bring the network no more turns.</summary>
    private long GetCost(Waiter waiter)
    {
        if (waiter.Share.Key.Network is not { } network)
            return waiter.Amount;

        // The waiter's own share is outside the set while its tag is computed.
        var others = _shares.Count(other => other.Key.Network == network);
        return waiter.Amount * (1 + others);
    }
}
