// SPDX-License-Identifier: Apache-2.0

namespace KubeOps.Operator.Queue;

/// <summary>
/// A delaying queue of entities to reconcile. It contains each key at most once, with the earliest requested time, and does not return a
/// key again while its previous reconciliation is running.
/// </summary>
internal sealed class WorkQueue<TKey>(TimeProvider time)
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, DateTimeOffset> _dueTimes = [];
    private readonly HashSet<TKey> _running = [];

    /// <summary>Keys ordered by due time. Entries that do not match <see cref="_dueTimes"/> are stale and are skipped.</summary>
    private readonly PriorityQueue<TKey, DateTimeOffset> _order = new();
    private TaskCompletionSource _changed = NewSignal();
    private TaskCompletionSource? _idle;

    /// <summary>Number of queued keys, including those that are not due yet.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
                return _dueTimes.Count;
        }
    }

    /// <summary>Adds a key. If the key is already queued, the earlier due time applies.</summary>
    public void Enqueue(TKey key, TimeSpan delay = default)
    {
        lock (_lock)
        {
            var dueTime = time.GetUtcNow() + delay;
            if (_dueTimes.TryGetValue(key, out var earlier) && earlier <= dueTime)
                return;
            _dueTimes[key] = dueTime;
            if (!_running.Contains(key))
                Schedule(key, dueTime);
        }
    }

    /// <summary>Waits until a key is due, then dequeues it. Only one caller may wait at a time.</summary>
    public async Task<TKey> DequeueAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task changed;
            TimeSpan delay;
            lock (_lock)
            {
                if (TryDequeue(out var key, out delay))
                    return key;
                _changed = NewSignal();
                changed = _changed.Task;
            }

            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            await Task.WhenAny(changed, Task.Delay(delay, time, waiting.Token)).ConfigureAwait(false);
            await waiting.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Marks a reconciliation as finished, so that its key can be dequeued again.</summary>
    /// <param name="key">The key that <see cref="DequeueAsync"/> returned.</param>
    /// <param name="requeueAfter">Delay until the next reconciliation, or null if the key should not be requeued.</param>
    public void Complete(TKey key, TimeSpan? requeueAfter)
    {
        lock (_lock)
        {
            _running.Remove(key);
            if (_running.Count == 0)
                _idle?.TrySetResult();
            if (requeueAfter is { } delay)
                Enqueue(key, delay);
            // A key that was enqueued during its reconciliation has a due time, but still needs to be scheduled.
            if (_dueTimes.TryGetValue(key, out var dueTime))
                Schedule(key, dueTime);
        }
    }

    /// <summary>Waits until no reconciliation is running.</summary>
    public Task WaitUntilIdleAsync()
    {
        lock (_lock)
        {
            if (_running.Count == 0)
                return Task.CompletedTask;
            _idle = NewSignal();
            return _idle.Task;
        }
    }

    private void Schedule(TKey key, DateTimeOffset dueTime)
    {
        _order.Enqueue(key, dueTime);
        _changed.TrySetResult();
    }

    private bool TryDequeue(out TKey key, out TimeSpan delay)
    {
        while (_order.TryPeek(out key!, out var scheduled))
        {
            if (!_dueTimes.TryGetValue(key, out var dueTime) || dueTime != scheduled || _running.Contains(key))
            {
                _order.Dequeue();
                continue;
            }

            delay = dueTime - time.GetUtcNow();
            if (delay > TimeSpan.Zero)
                return false;
            _order.Dequeue();
            _dueTimes.Remove(key);
            _running.Add(key);
            return true;
        }

        delay = Timeout.InfiniteTimeSpan;
        return false;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
