// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Admission;

/// <summary>
/// Limits the number of concurrent operations. Excess operations wait in per-client queues that are served round-robin, so that one client
/// cannot delay another by more than a few operations.
/// </summary>
/// <param name="concurrent">Maximum number of operations that run at the same time.</param>
/// <param name="queuedMax">
/// Maximum number of queued operations. When the limit is exceeded, the newest operation in the longest queue is rejected.
/// </param>
internal sealed class FairQueue(int concurrent, int queuedMax)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<Waiter>> _queues = new(StringComparer.Ordinal);

    /// <summary>The clients with queued operations, in round-robin order.</summary>
    private readonly LinkedList<string> _turns = [];

    private int _running;
    private int _queued;

    /// <summary>Runs an operation when it is the client's turn.</summary>
    /// <param name="client">The client's address.</param>
    /// <param name="operation">The operation to run. It gets its own thread, so that it does not occupy a thread pool worker.</param>
    /// <param name="cancellation">Removes the operation from the queue. An operation that has started is not interrupted.</param>
    /// <exception cref="QueueFullException">The queue is full, and this client has the most queued operations.</exception>
    public async Task<T> RunAsync<T>(string client, Func<T> operation, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Enter(client) is { } waiter)
        {
            using var cancelled = cancellation.Register(() => Leave(waiter, new OperationCanceledException(cancellation)));
            await waiter.Task;
        }

        try
        {
            return await Task.Factory.StartNew(operation, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            StartNext();
        }
    }

    /// <summary>Queues an operation. Returns null if it can start immediately.</summary>
    private Waiter? Enter(string client)
    {
        lock (_gate)
        {
            if (_running < concurrent)
            {
                _running++;
                return null;
            }

            if (!_queues.TryGetValue(client, out var queue))
            {
                _queues.Add(client, queue = []);
                _turns.AddLast(client);
            }

            var waiter = new Waiter(client);
            queue.AddLast(waiter);
            _queued++;
            if (_queued > queuedMax)
            {
                var longest = _queues.Values.MaxBy(static other => other.Count)!;
                Leave(longest.Last!.Value, new QueueFullException());
            }

            return waiter;
        }
    }

    private void Leave(Waiter waiter, Exception reason)
    {
        lock (_gate)
        {
            if (_queues.TryGetValue(waiter.Client, out var queue) && queue.Remove(waiter))
            {
                Removed(waiter.Client, queue);
                waiter.SetException(reason);
            }
        }
    }

    /// <summary>Starts the next queued operation when a running operation completes.</summary>
    private void StartNext()
    {
        lock (_gate)
        {
            if (_turns.First is not { } turn)
            {
                _running--;
                return;
            }

            var queue = _queues[turn.Value];
            var waiter = queue.First!.Value;
            queue.RemoveFirst();
            _turns.RemoveFirst();
            _turns.AddLast(turn);
            Removed(waiter.Client, queue);
            waiter.SetResult();
        }
    }

    private void Removed(string client, LinkedList<Waiter> queue)
    {
        _queued--;
        if (queue.Count == 0)
        {
            _queues.Remove(client);
            _turns.Remove(client);
        }
    }

    private sealed class Waiter(string client) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Client => client;
    }
}

/// <summary>Thrown when the queue is full and the calling client has the most queued operations.</summary>
internal sealed class QueueFullException() : Exception("too many operations are queued");
