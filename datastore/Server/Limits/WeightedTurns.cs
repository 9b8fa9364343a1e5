// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// Shares a capacity between users, so that a quiet user does not wait behind a busy user's queue. Thread-safe.
/// </summary>
/// <remarks>
/// This is self-clocked fair queueing (Golestani, INFOCOM 1994). A waiting request gets a tag: its cost, plus the tag of its user's
/// previous request, or else of the request that started last. The smallest tag starts first.
/// </remarks>
internal sealed class WeightedTurns(long capacity)
{
    private readonly Lock _lock = new();
    private readonly PriorityQueue<Waiter, (long Tag, long Arrival)> _waiters = new();

    /// <summary>The latest request of each user who has any in the queue.</summary>
    private readonly Dictionary<string, (Waiter Waiter, long Tag)> _latest = [];

    private long _used;
    private long _clock;
    private long _arrivals;

    /// <summary>Takes a turn if that needs no wait.</summary>
    public Turn? TryTake(long cost)
    {
        lock (_lock)
        {
            if (_waiters.Count > 0 || !Fits(cost))
            {
                return null;
            }

            _used += cost;
            return new(this, cost);
        }
    }

    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public async ValueTask<Turn> TakeAsync(string user, long cost, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var waiter = new Waiter(user, cost);
        lock (_lock)
        {
            var tag = Math.Max(_clock, _latest.GetValueOrDefault(user).Tag) + cost;
            _latest[user] = (waiter, tag);
            _waiters.Enqueue(waiter, (tag, _arrivals++));
            StartWaiters();
        }

        await using var canceling = cancellation.Register(() =>
        {
            waiter.TrySetCanceled(cancellation);
            Release(0); // a smaller request behind this one may fit
        });
        await waiter.Task;
        return new(this, cost);
    }

    /// <summary>Ends all waits with an error.</summary>
    public void RejectWaiting(Func<Exception> createError)
    {
        lock (_lock)
        {
            while (_waiters.TryDequeue(out var waiter, out _))
            {
                waiter.TrySetException(createError());
            }

            _latest.Clear();
        }
    }

    private void Release(long cost)
    {
        lock (_lock)
        {
            _used -= cost;
            StartWaiters();
        }
    }

    /// <summary>A request that exceeds the capacity runs alone.</summary>
    private bool Fits(long cost) => _used == 0 || _used + cost <= capacity;

    private void StartWaiters()
    {
        while (_waiters.TryPeek(out var next, out var position) && (next.Task.IsCanceled || Fits(next.Cost)))
        {
            _waiters.Dequeue();
            _clock = position.Tag;
            _used += next.TrySetResult() ? next.Cost : 0;
            if (_latest[next.User].Waiter == next)
            {
                _latest.Remove(next.User);
            }
        }
    }

    /// <summary>A part of the capacity. Dispose of it once. The default value holds nothing.</summary>
    internal readonly struct Turn(WeightedTurns? owner, long cost) : IDisposable
    {
        public void Dispose() => owner?.Release(cost);
    }

    private sealed class Waiter(string user, long cost) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string User => user;

        public long Cost => cost;
    }
}
