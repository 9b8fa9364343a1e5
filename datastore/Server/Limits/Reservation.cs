// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>The memory that one call has reserved from a <see cref="MemoryBudget"/>. Not thread-safe.</summary>
/// <param name="holder">The caller's account, if the memory is that of a response.</param>
internal sealed class Reservation(MemoryBudget budget, Caller caller, Holder? holder) : IDisposable
{
    /// <summary>How often a waiting call looks for clients that have stopped reading. A call that gets its turn sooner ends none.</summary>
    public static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(500);

    private MemoryShare _client;

    public Caller Caller => caller;

    /// <summary>The reserved memory in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The user may become known after the reservation is created. Memory returns to the share that it came from.</summary>
    private MemoryShare Client => Bytes == 0 ? _client = caller.Share : _client;

    /// <summary>Reserves more memory if that needs no wait. Always succeeds if no other call holds a reservation.</summary>
    public bool TryReserve(long bytes) => bytes <= 0 || (budget.TryReserve(Client, Bytes, bytes) && Add(bytes));

    /// <summary>Reserves more memory for something that the call can do without, if no other call is likely to miss it.</summary>
    public bool TryReserveSpare(long bytes) => bytes <= 0 || (budget.TryReserveSpare(Client, bytes) && Add(bytes));

    /// <summary>Reserves more memory when it is the call's turn. Returns false on timeout.</summary>
    /// <param name="isTimeoutPerMove">Whether the timeout starts again whenever the queue moves.</param>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async ValueTask<bool> ReserveAsync(
        long bytes, TimeSpan timeout, TimeProvider time, CancellationToken cancellation, bool isTimeoutPerMove = false)
    {
        if (TryReserve(bytes))
        {
            return true;
        }

        var (started, releases) = (time.GetTimestamp(), budget.Releases);
        var waiter = budget.Enqueue(Client, Bytes, bytes);
        while (!waiter.Task.IsCompleted && !cancellation.IsCancellationRequested && time.GetElapsedTime(started) < timeout)
        {
            await waiter.Task.WaitAsync(StallCheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!waiter.Task.IsCompleted && !cancellation.IsCancellationRequested)
            {
                budget.Sends.EndStalled(time);
            }

            if (isTimeoutPerMove && budget.Releases != releases)
            {
                (started, releases) = (time.GetTimestamp(), budget.Releases);
            }
        }

        if (!budget.TryLeave(waiter))
        {
            return Add(bytes);
        }

        cancellation.ThrowIfCancellationRequested();
        return false;
    }

    /// <summary>Waits for a write that keeps this memory in use. See <see cref="PendingSends"/>.</summary>
    public Task AwaitSendAsync(Task sending, HttpContext context, TimeSpan patience, TimeProvider time) =>
        Bytes == 0 || sending.IsCompleted ? sending : budget.Sends.WaitAsync(sending, context, patience, time);

    /// <summary>Releases part of the reservation.</summary>
    public void Release(long bytes)
    {
        if (bytes > 0)
        {
            Bytes -= bytes;
            holder?.Add(Resource.ResponseBytes, -bytes);
            budget.Release(_client, bytes);
        }
    }

    /// <summary>Releases the entire reservation.</summary>
    public void Dispose() => Release(Bytes);

    private bool Add(long bytes)
    {
        Bytes += bytes;
        holder?.Add(Resource.ResponseBytes, bytes);
        return true;
    }
}
