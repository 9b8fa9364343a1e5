// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;
using Raft.Serving.Watching;

namespace Raft.Server.Calls.Admission.Watches;

/// <summary>
/// Keeps watches from occupying the whole thread pool, which also serves writes. One write can wake thousands of streams, and the watch hub
/// can hold its lock for a long time.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no wait handles, and streams use them during shutdown.")]
internal sealed class WatchScheduler(LimitTable limits, ResponseBudget responses, TimeProvider time)
{
    /// <summary>A waiting stream holds nothing, and may have to outlast several rounds of streams that have stopped reading.</summary>
    public static readonly TimeSpan MemoryTimeout = TimeSpan.FromMinutes(1);

    private readonly FairLimiter _senders = new(limits.WatchSenders);
    private readonly SemaphoreSlim _hub = new(1);
    private readonly SemaphoreSlim _reserving = new(1);
    private readonly SemaphoreSlim _reading = new(1);

    private readonly WakeUpQueue _wakeUps = new(
        static work => ThreadPool.UnsafeQueueUserWorkItem(static action => action(), work, preferLocal: false));

    /// <summary>Creates the signal with which the watch hub wakes a stream.</summary>
    public WakeUpQueue.Signal CreateSignal() => _wakeUps.CreateSignal();

    /// <summary>Runs an operation that needs the watch hub's lock. At most one thread-pool thread waits for that lock.</summary>
    public async ValueTask CallHubAsync(Action operation)
    {
        await _hub.WaitAsync();
        try
        {
            operation();
        }
        finally
        {
            _hub.Release();
        }
    }

    /// <summary>Creates a watcher. Returns the limit that has refused it, if any.</summary>
    public async ValueTask<Limit?> CreateWatcherAsync(WatchChannel stream, WatchCreateRequest request)
    {
        var exceeded = WatcherLimit.None;
        await CallHubAsync(() => exceeded = stream.Create(request));
        return exceeded switch
        {
            WatcherLimit.Watchers => limits.Watches,
            WatcherLimit.WatchedBytes => limits.WatchedKeys,
            WatcherLimit.ChannelWatchers => limits.WatchesPerStream,
            _ => null,
        };
    }

    /// <summary>Lets other work run before a stream processes more events.</summary>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async ValueTask YieldAsync(CancellationToken cancellation)
    {
        using var permit = await _senders.AcquireAsync(caller: null, amount: 1, cancellation);
        await Task.Yield();
    }

    /// <summary>
    /// Starts a read for a stream that a write has woken. Reads start one at a time, because each occupies a thread-pool thread until it
    /// completes or moves to the background (see <see cref="Calls.Admission.Reads.ReadScheduler"/>).
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task<T> ReadAsync<T>(Func<Task<T>> start, CancellationToken cancellation)
    {
        Task<T> read;
        await _reading.WaitAsync(cancellation);
        try
        {
            await Task.Yield();
            read = start();
        }
        finally
        {
            _reading.Release();
        }

        return await read;
    }

    /// <summary>
    /// Reserves memory for a stream that has to copy a large event. Streams reserve memory one at a time, so that thousands of them do not
    /// allocate or time out simultaneously.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">RESOURCE_EXHAUSTED: there is not enough memory.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async ValueTask<Permit> ReserveAsync(HttpContext context, long bytes)
    {
        var started = time.GetTimestamp();
        if (!await _reserving.WaitAsync(TimeSpan.Zero, context.RequestAborted))
        {
            using var waiting = limits.LargeResponses.BeginWait(Call.Of(context).Caller);
            await _reserving.WaitAsync(context.RequestAborted);
        }

        try
        {
            await Task.Yield();
            return await responses.ReserveMessageAsync(context, bytes, MemoryTimeout, waited: time.GetElapsedTime(started));
        }
        finally
        {
            _reserving.Release();
        }
    }
}
