// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Hands out the capacity of a <see cref="Limit"/> as permits, and lets calls wait for it. A call that exceeds the capacity runs alone.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The <see cref="ShareTable"/> records who holds how much, and the <see cref="TurnOrder"/> sorts the waiters. <see cref="Serve"/> runs
/// after each release, and whenever a waiter arrives or withdraws.
/// </remarks>
/// <param name="charged">If shares have a maximum, the permits also count under this resource in the accounts of their callers.</param>
internal sealed class FairLimiter(Limit limit, Resource? charged = null)
{
    /// <summary>Guards the following fields, all their shares and waiters, and the amounts of the permits.</summary>
    private readonly Lock _lock = new();

    /// <summary>Has a share for each caller in <see cref="_turns"/>.</summary>
    private readonly ShareTable _shares = new(limit, charged);

    /// <summary>Contains exactly the waiters that have been neither served, rejected nor withdrawn.</summary>
    private readonly TurnOrder _turns = new();

    /// <summary>
    /// True if the last <see cref="Serve"/> has stopped at a waiter that lacks capacity. New calls must then queue even if they would fit,
    /// or small calls could starve a large one.
    /// </summary>
    private bool _isFull;

    /// <summary>Never decreases. It is also read without the lock.</summary>
    private long _releases;

    public Limit Limit => limit;

    /// <inheritdoc cref="ShareTable.ShareMax"/>
    public long ShareMax => _shares.ShareMax;

    /// <summary>Takes no lock, so the result can be out of date.</summary>
    public bool HasWaiters => !_turns.IsEmpty;

    /// <summary>How often permits have released something. While this number grows, the queues move.</summary>
    public long Releases => Volatile.Read(ref _releases);

    /// <summary>Returns a permit that holds nothing yet.</summary>
    /// <param name="caller">Null for the member's own work, which counts as one caller.</param>
    public Permit CreatePermit(Caller? caller) => new(this, caller);

    /// <summary>Returns a permit if that needs no wait.</summary>
    public Permit? TryAcquire(Caller? caller, long amount = 1)
    {
        var permit = CreatePermit(caller);
        return permit.TryGrow(amount) ? permit : null;
    }

    /// <summary>Returns a permit at the caller's turn. Unlike <see cref="Permit.GrowAsync"/>, it ends no stalled send.</summary>
    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public async ValueTask<Permit> AcquireAsync(Caller? caller, long amount, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var permit = CreatePermit(caller);
        if (!permit.TryGrow(amount))
            await WaitAsync(permit, amount, turn => turn.WaitAsync(cancellation), cancellation);
        return permit;
    }

    /// <summary>Ends all waits with an error.</summary>
    public void RejectWaiting(Func<Exception> createError)
    {
        lock (_lock)
        {
            while (_turns.First is { } waiter)
            {
                Dequeue(waiter);
                waiter.SetException(createError());
            }

            _isFull = false;
        }
    }

    /// <summary>Adds to a permit if the amount is free, and no waiter has a claim to it.</summary>
    internal bool TryGrow(Permit permit, long amount)
    {
        lock (_lock)
        {
            // A permit that holds something has had its turn. A new one must not pass the waiters.
            var share = _shares.FindLimitedShare(permit);
            var hasWaitersAhead = _isFull || share?.Waiters.Count > 0;
            if (permit.Amount == 0 && hasWaitersAhead)
                return false;
            if (_shares.ShortageInShare(share, permit, amount) > 0 || _shares.Shortage(permit, amount) > 0)
                return false;

            _shares.Add(permit, amount, share);
            return true;
        }
    }

    /// <summary>Adds to a permit only if no call waits, and all callers together stay within one share.</summary>
    internal bool TryGrowIntoSpare(Permit permit, long amount)
    {
        lock (_lock)
        {
            if (HasWaiters || _shares.Used + amount > ShareMax)
                return false;

            _shares.Add(permit, amount);
            return true;
        }
    }

    /// <summary>
    /// Queues a permit for a further amount. If the wait ends first, the waiter leaves the queue, and the permit is unchanged. A turn
    /// that has come by then wins over a cancellation or a timeout, so the caller always learns of an amount that it must release.
    /// </summary>
    /// <param name="wait">Gets the task that completes at the turn, and waits for it as long as the call is willing to.</param>
    /// <returns>True if the permit has got the amount, and false after a timeout.</returns>
    /// <exception cref="OperationCanceledException">The wait was canceled before its turn.</exception>
    internal async ValueTask<bool> WaitAsync(Permit permit, long amount, Func<Task, Task> wait, CancellationToken cancellation)
    {
        using var waiting = limit.BeginWait(permit.Caller, amount);
        var waiter = Enqueue(permit, amount);
        await wait(waiter.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (TryWithdraw(waiter))
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }

        await waiter.Task; // throws the error of RejectWaiting
        return true;
    }

    internal void Release(Permit permit, long amountMax)
    {
        lock (_lock)
        {
            _releases++;
            var amount = Math.Min(amountMax, permit.Amount);
            _shares.Add(permit, -amount);
            Serve();
        }
    }

    /// <summary>Returns the calls whose stalled sends must end, so that the first waiter of this permit's caller can start.</summary>
    internal List<Caller> FindStalled(Permit waiting, long now)
    {
        lock (_lock)
        {
            Serve(); // the capacity can have grown
            var next = _shares.Find(waiting)?.FirstWaiter;
            return next is null ? [] : StalledSends.Choose(_shares, next, now);
        }
    }

    private Waiter Enqueue(Permit permit, long amount)
    {
        lock (_lock)
        {
            var share = _shares.GetOrAdd(permit);
            var waiter = _turns.Add(share, permit, amount);
            Serve();
            return waiter;
        }
    }

    /// <summary>Returns false if the waiter has already been served or rejected.</summary>
    private bool TryWithdraw(Waiter waiter)
    {
        lock (_lock)
        {
            if (!waiter.IsQueued)
                return false;

            Dequeue(waiter);
            Serve(); // the waiter may have held back smaller ones
            return true;
        }
    }

    /// <summary>Serves waiters in their order, until one lacks capacity.</summary>
    private void Serve()
    {
        _isFull = false;
        while (FindNext() is { } next)
        {
            if (_shares.Shortage(next.Permit, next.Amount) > 0)
            {
                _isFull = true;
                return;
            }

            // Dequeue comes last: it computes the next tag from the new clock, and forgets a share that holds nothing.
            _turns.BeginTurn(next.Share);
            _shares.Add(next.Permit, next.Amount, next.Share);
            Dequeue(next);
            next.SetResult();
        }
    }

    /// <summary>Returns the waiter whose turn it is. A caller that has used up its share is skipped, and holds back no other.</summary>
    private Waiter? FindNext()
    {
        if (_turns.IsEmpty)
            return null;

        foreach (var share in _turns.Shares)
        {
            var waiter = share.FirstWaiter!;
            if (_shares.ShortageInShare(share, waiter.Permit, waiter.Amount) <= 0)
                return waiter;
        }

        return null;
    }

    private void Dequeue(Waiter waiter)
    {
        _turns.Remove(waiter);
        _shares.ForgetIfIdle(waiter.Share);
    }
}
