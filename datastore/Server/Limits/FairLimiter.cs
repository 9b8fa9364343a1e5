// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;

namespace Raft.Server.Limits;

/// <summary>
/// Hands out the capacity of a <see cref="Limit"/> as permits. Each caller's waiting calls form a queue, and the queues take turns, so a
/// quiet caller does not wait behind a busy one. A call that exceeds the capacity runs alone. Thread-safe.
/// </summary>
/// <remarks>
/// This is self-clocked fair queueing (Golestani, INFOCOM 1994). The clock is the tag of the call that was served last. The first call of
/// each queue has a tag: its amount, plus the clock at the queue's last turn or at its beginning. The smallest tag is served first. A
/// caller thus pays only for the turns that it gets.
/// </remarks>
/// <param name="charged">The resource under which the permits also count in the accounts of their callers.</param>
internal sealed class FairLimiter(Limit limit, Resource? charged = null)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<CallerKey, Share> _shares = [];

    /// <summary>The permits that hold something, if <see cref="TracksPermits"/>.</summary>
    private readonly Dictionary<Permit, LinkedListNode<Stake>> _stakes = [];

    /// <summary>The shares that have waiters, in the order of their turns.</summary>
    private readonly SortedSet<Share> _turns = new(Comparer<Share>.Create(static (left, right) => left.Turn.CompareTo(right.Turn)));

    /// <summary>Whether the next call waits for capacity, and not only for its caller's share. New calls must then queue, too.</summary>
    private bool _isFull;

    private long _used, _clock, _arrivals, _releases;

    public Limit Limit => limit;

    /// <summary>The most that one caller can hold with several calls.</summary>
    public long ShareMax => limit.Sharing == Sharing.ThreeQuarters ? limit.Capacity / 4 * 3 : long.MaxValue;

    public bool HasWaiters => _turns.Count > 0;

    /// <summary>How often permits have released something. While this number grows, the queues move.</summary>
    public long Releases => Volatile.Read(ref _releases);

    /// <summary>The other limits need no list of their holders, which saves each write a lookup.</summary>
    private bool TracksPermits => limit.Sharing is Sharing.ThreeQuarters or Sharing.TenantPlaces or Sharing.AddressPlaces;

    /// <summary>Returns a permit that holds nothing yet.</summary>
    /// <param name="caller">Null for the member's own work, which counts as one caller.</param>
    public Permit CreatePermit(Caller? caller) => new(this, caller);

    /// <summary>Returns a permit if that needs no wait.</summary>
    public Permit? TryAcquire(Caller? caller, long amount = 1) =>
        CreatePermit(caller) is var permit && permit.TryGrow(amount) ? permit : null;

    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public async ValueTask<Permit> AcquireAsync(Caller? caller, long amount, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var permit = CreatePermit(caller);
        _ = permit.TryGrow(amount) || await WaitAsync(permit, amount, served => served.WaitAsync(cancellation), cancellation);
        return permit;
    }

    /// <summary>
    /// Runs a wait while it holds a place. If the places overflow, the caller with the most loses its newest, so no caller is refused
    /// while another has more.
    /// </summary>
    /// <exception cref="RpcException">The call has lost its place.</exception>
    public async ValueTask<T> HoldPlaceAsync<T>(
        Caller caller, long amount, Status refusal, Func<CancellationToken, ValueTask<T>> wait, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var place = CreatePermit(caller);
        lock (_lock)
        {
            Add(place, amount, displaced: ended);
            for (var own = GetShare(place); _used > limit.Capacity && _stakes.Count > 1;)
            {
                var newest = FindLargest(own).Stakes.Last!.Value;
                Add(newest.Permit, -newest.Permit.Amount);
                _ = newest.Displaced!.CancelAsync();
            }
        }

        try
        {
            return await wait(ended.Token);
        }
        catch (OperationCanceledException) when (place.Amount == 0)
        {
            throw limit.Refuse(caller, refusal);
        }
    }

    /// <summary>Ends all waits with an error.</summary>
    public void RejectWaiting(Func<Exception> createError)
    {
        lock (_lock)
        {
            while (_turns.Min?.Waiters.First is { } place)
            {
                Remove(place);
                place.Value.SetException(createError());
            }

            _isFull = false;
        }
    }

    /// <param name="isSpare">Whether to succeed only if no call waits, and all callers together stay within one share.</param>
    internal bool TryGrow(Permit permit, long amount, bool isSpare)
    {
        lock (_lock)
        {
            // A permit that holds something has had its turn.
            var share = TracksPermits ? _shares.GetValueOrDefault(KeyOf(permit)) : null;
            var mustQueue = permit.Amount == 0 && (_isFull || share?.Waiters.Count > 0);
            var isGranted = isSpare
                ? !HasWaiters && _used + amount <= ShareMax
                : !mustQueue && ExcessInShare(share, permit, amount) <= 0 && Excess(permit, amount) <= 0;
            if (isGranted)
                Add(permit, amount, share);
            return isGranted;
        }
    }

    /// <summary>Queues a permit for more. Returns false if the wait ends before its turn.</summary>
    /// <param name="wait">Gets the task that completes at the turn.</param>
    internal async ValueTask<bool> WaitAsync(Permit permit, long amount, Func<Task, Task> wait, CancellationToken cancellation)
    {
        using var waiting = limit.BeginWait(permit.Caller, amount);
        LinkedListNode<Waiter> place;
        lock (_lock)
        {
            // A growing permit goes first. Otherwise, it could wait behind a call that waits for its release.
            var share = GetShare(permit);
            if (share.Waiters.Count == 0)
                share.Start = _clock;
            else
                _turns.Remove(share);
            var waiter = new Waiter(permit, amount, share, _arrivals++);
            place = permit.Amount > 0 ? share.Waiters.AddFirst(waiter) : share.Waiters.AddLast(waiter);
            Requeue(share);
            Serve();
        }

        await wait(place.Value.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (place.List is not null)
            {
                Remove(place);
                Serve();
                cancellation.ThrowIfCancellationRequested();
                return false;
            }
        }

        await place.Value.Task;
        return true;
    }

    internal void Release(Permit permit, long amountMax)
    {
        lock (_lock)
        {
            _releases++;
            Add(permit, -Math.Min(amountMax, permit.Amount));
            Serve();
        }
    }

    /// <summary>Returns the fewest calls with a stalled send whose end would let the next call of a waiter's caller start.</summary>
    internal List<Caller> FindStalled(Permit waiting, long now)
    {
        lock (_lock)
        {
            Serve(); // the capacity can have grown
            if (_shares.GetValueOrDefault(KeyOf(waiting))?.Waiters.First?.Value is not { } next)
                return [];

            var (inShare, inTotal) = (ExcessInShare(next.Share, next.Permit, next.Amount), Excess(next.Permit, next.Amount));
            var stalled = _stakes.Values.Select(static node => node.Value).Where(stake => stake.Call?.IsStalled(now) is true)
                .OrderByDescending(static stake => (stake.Call!.IsEnded, stake.Permit.Amount)).ToList();
            List<Stake> chosen = [];
            return Choose(stalled.Where(stake => stake.Share == next.Share), inShare) && Choose(stalled.Except(chosen), inTotal)
                ? chosen.ConvertAll(static stake => stake.Permit.Caller!)
                : [];

            bool Choose(IEnumerable<Stake> candidates, long needed)
            {
                needed -= chosen.Sum(static stake => stake.Permit.Amount);
                chosen.AddRange([.. candidates.TakeWhile(stake => (needed -= stake.Permit.Amount) + stake.Permit.Amount > 0)]);
                return needed <= 0;
            }
        }
    }

    /// <summary>Returns what other permits must release. A lone permit may exceed a bound, or it would wait forever.</summary>
    private static long Excess(long held, long bound, Permit permit, long amount) => Math.Min(held + amount - bound, held - permit.Amount);

    private long Excess(Permit permit, long amount) => Excess(_used, limit.Capacity, permit, amount);

    private long ExcessInShare(Share? share, Permit permit, long amount) => Excess(share?.Held ?? 0, ShareMax, permit, amount);

    /// <summary>The user can become known later. A permit stays in the share from which it first took something.</summary>
    private CallerKey KeyOf(Permit permit) =>
        _stakes.GetValueOrDefault(permit)?.Value.Share.Key ?? permit.Caller?.GetKey(limit.Sharing) ?? default;

    private Share GetShare(Permit permit) =>
        KeyOf(permit) is var key && _shares.TryGetValue(key, out var share) ? share : _shares[key] = new(key);

    private void Add(Permit permit, long amount, Share? share = null, CancellationTokenSource? displaced = null)
    {
        (_used, permit.Amount) = (_used + amount, permit.Amount + amount);
        limit.Add(amount);
        if (!TracksPermits || amount == 0)
            return;

        if (!_stakes.TryGetValue(permit, out var node))
        {
            share ??= GetShare(permit);
            _stakes[permit] = node = share.Stakes.AddLast(new Stake(permit, share, permit.Caller?.Holder, displaced));
        }

        (share = node.Value.Share).Held += amount;
        if (charged is { } resource)
            node.Value.Holder?.Add(resource, amount);
        if (permit.Amount == 0 && _stakes.Remove(permit))
            share.Stakes.Remove(node);
        ForgetIfIdle(share);
    }

    /// <summary>Gives turns while there is capacity. It skips the callers that have used up their share.</summary>
    private void Serve()
    {
        _isFull = false;
        while (HasWaiters && _turns.FirstOrDefault(IsWithinShare)?.Waiters.First is { Value: var next } place)
        {
            if (_isFull = Excess(next.Permit, next.Amount) > 0)
                return;
            next.Share.Start = _clock = Math.Max(_clock, next.Share.Turn.Tag);
            Add(next.Permit, next.Amount, next.Share);
            Remove(place);
            next.SetResult();
        }
    }

    private bool IsWithinShare(Share share) =>
        share.Waiters.First!.Value is var next && ExcessInShare(share, next.Permit, next.Amount) <= 0;

    private void Remove(LinkedListNode<Waiter> place)
    {
        _turns.Remove(place.Value.Share);
        place.List!.Remove(place);
        Requeue(place.Value.Share);
    }

    private void Requeue(Share share)
    {
        if (share.Waiters.First?.Value is { } next)
        {
            share.Turn = (next.Permit.Amount > 0 ? -1 : share.Start + (next.Amount * CountWaitingInNetwork(share)), next.Arrival);
            _turns.Add(share);
        }

        ForgetIfIdle(share);
    }

    /// <summary>Each caller of a network pays for all of them, so that more addresses bring the network no more turns.</summary>
    private int CountWaitingInNetwork(Share share) =>
        share.Key.Network is { } network ? 1 + _turns.Count(other => other.Key.Network == network) : 1;

    /// <summary>Returns the caller that holds the most, within the network that holds the most. In a tie, it is the given one.</summary>
    private Share FindLargest(Share own)
    {
        var shares = _shares.Values.Where(share => share != own).Prepend(own);
        if (limit.Sharing == Sharing.AddressPlaces)
            shares = shares.GroupBy(static share => share.Key.Group).MaxBy(static group => group.Sum(static share => share.Held))!;
        return shares.MaxBy(static share => share.Held)!;
    }

    private void ForgetIfIdle(Share share)
    {
        if (share.Stakes.Count + share.Waiters.Count == 0)
            _shares.Remove(share.Key);
    }
}
