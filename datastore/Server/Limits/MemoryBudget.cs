// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// A memory budget shared by all calls. A client, identified by <see cref="Caller.Share"/>, can reserve at most three quarters of the
/// budget, so that it cannot starve other clients. Each client's waiting calls form a queue, and the queues take turns.
/// </summary>
/// <param name="getKeptPart">Returns the part of the budget that is not lent to others. Existing reservations stay.</param>
internal sealed class MemoryBudget(long bytesMax, Func<double>? getKeptPart = null)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<MemoryShare, long> _clientBytes = [];
    private readonly Dictionary<MemoryShare, LinkedListNode<LinkedList<Waiter>>> _queues = [];

    /// <summary>The queues in the order of their turns. None is empty.</summary>
    private readonly LinkedList<LinkedList<Waiter>> _turns = [];

    /// <summary>Whether the next call waits for the budget, and not only for its client's share. No new call may pass it.</summary>
    private bool _isFull;

    private long _reservedBytes;
    private long _releases;

    /// <summary>The memory that one client can reserve while other calls use the budget, in bytes.</summary>
    public long ClientBytesMax => BytesMax / 4 * 3;

    /// <summary>The total memory reserved by all calls, in bytes.</summary>
    public long ReservedBytes => Interlocked.Read(ref _reservedBytes);

    /// <summary>How often calls have released memory. While this number grows, the queues move.</summary>
    public long Releases => Interlocked.Read(ref _releases);

    /// <summary>The messages that hold memory of this budget until their clients read them.</summary>
    public PendingSends Sends { get; } = new();

    private long BytesMax => getKeptPart is null ? bytesMax : (long)(bytesMax * getKeptPart());

    /// <summary>Creates an empty reservation for a call.</summary>
    public Reservation CreateReservation(Caller caller, Holder? holder = null) => new(this, caller, holder);

    /// <param name="client">The client that made the call.</param>
    /// <param name="callBytes">The memory that the call has already reserved. Such a call has had its turn, and may grow.</param>
    /// <param name="bytes">The additional memory, in bytes.</param>
    internal bool TryReserve(MemoryShare client, long callBytes, long bytes)
    {
        lock (_lock)
        {
            var mustQueue = callBytes == 0 && (_isFull || _queues.ContainsKey(client));
            return !mustQueue && FitsClient(client, callBytes, bytes) && FitsBudget(callBytes, bytes) && Add(client, bytes);
        }
    }

    /// <summary>Succeeds only if no call waits, and a quarter of the budget stays free.</summary>
    internal bool TryReserveSpare(MemoryShare client, long bytes)
    {
        lock (_lock)
        {
            return _turns.Count == 0 && _reservedBytes + bytes <= ClientBytesMax && Add(client, bytes);
        }
    }

    /// <summary>Adds a call to its client's queue. The waiter's task completes when the memory has been reserved.</summary>
    /// <inheritdoc cref="TryReserve" path="/param"/>
    internal Waiter Enqueue(MemoryShare client, long callBytes, long bytes)
    {
        lock (_lock)
        {
            if (!_queues.TryGetValue(client, out var queue))
            {
                _queues[client] = queue = _turns.AddLast([]);
            }

            var waiter = new Waiter(client, callBytes, bytes);
            waiter.Place = queue.Value.AddLast(waiter);
            AdmitWaiters();
            return waiter;
        }
    }

    /// <summary>Ends a wait. Returns false if the memory has already been reserved.</summary>
    internal bool TryLeave(Waiter waiter)
    {
        lock (_lock)
        {
            if (waiter.Task.IsCompleted)
            {
                return false;
            }

            Remove(waiter);
            AdmitWaiters();
            return true;
        }
    }

    internal void Release(MemoryShare client, long bytes)
    {
        lock (_lock)
        {
            _releases++;
            Add(client, -bytes);
            AdmitWaiters();
        }
    }

    // A call may exceed a limit if no other call counts towards that limit. Otherwise, an oversized call could never succeed.
    private bool FitsClient(MemoryShare client, long callBytes, long bytes) =>
        _clientBytes.GetValueOrDefault(client) is var clientBytes && (clientBytes + bytes <= ClientBytesMax || clientBytes == callBytes);

    private bool FitsBudget(long callBytes, long bytes) => _reservedBytes + bytes <= BytesMax || _reservedBytes == callBytes;

    private bool Add(MemoryShare client, long bytes)
    {
        _reservedBytes += bytes;
        if ((_clientBytes[client] = _clientBytes.GetValueOrDefault(client) + bytes) == 0)
        {
            _clientBytes.Remove(client);
        }

        return true;
    }

    private void AdmitWaiters()
    {
        while (FindNextWaiter() is { } next)
        {
            if (!FitsBudget(next.CallBytes, next.Bytes))
            {
                _isFull = true;
                return;
            }

            var queue = _queues[next.Client];
            _turns.Remove(queue);
            _turns.AddLast(queue);
            Remove(next);
            Add(next.Client, next.Bytes);
            next.SetResult();
        }

        _isFull = false;
    }

    /// <summary>Skips the clients that have used up their share.</summary>
    private Waiter? FindNextWaiter()
    {
        foreach (var queue in _turns)
        {
            if (queue.First!.Value is var first && FitsClient(first.Client, first.CallBytes, first.Bytes))
            {
                return first;
            }
        }

        return null;
    }

    private void Remove(Waiter waiter)
    {
        var queue = _queues[waiter.Client];
        queue.Value.Remove(waiter.Place!);
        if (queue.Value.Count == 0)
        {
            _turns.Remove(queue);
            _queues.Remove(waiter.Client);
        }
    }

    internal sealed class Waiter(MemoryShare client, long callBytes, long bytes)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public MemoryShare Client => client;

        public long CallBytes => callBytes;

        public long Bytes => bytes;

        public LinkedListNode<Waiter>? Place { get; set; }
    }
}
