// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Accounting;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Runs reads whose cost is not known in advance. A read starts on the calling thread. If it turns out to be expensive, it is restarted in
/// the background. If its response does not fit into the <see cref="ResponseBudget"/>, it is restarted once memory is available.
/// </summary>
internal sealed class ReadScheduler(
    ResponseBudget budget, TimeProvider time, int scansMax = int.MaxValue, Func<ulong>? getCommitIndex = null)
{
    private readonly ExpensiveReadLimiter _expensive = new(scansMax, getCommitIndex ?? (static () => 0), time);

    /// <summary>Runs a read. The memory for its response stays reserved until the call completes.</summary>
    /// <param name="argument">The state passed to <paramref name="read"/>. This avoids allocating a closure for each call.</param>
    /// <param name="read">Produces the response, and reports to the observer. It may be called more than once.</param>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: the read exceeds its time limit or needs too much memory.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async ValueTask<T> RunAsync<TArgument, T>(HttpContext context, TArgument argument, Func<TArgument, ReadProgress, T> read)
    {
        context.RequestAborted.ThrowIfCancellationRequested();
        var progress = new ReadProgress(budget, context, time);
        var started = time.GetTimestamp();
        while (true)
        {
            try
            {
                var response = progress.IsExpensive
                    ? await CallDeadline.Of(context).WaitAsync<T>(
                        ended => new(_expensive.RunAsync(CallRecord.CallerOf(context), () => read(argument, progress), ended)))
                    : read(argument, progress);
                progress.Complete();
                return response;
            }
            catch (ExpensiveReadException)
            {
                progress.Restart();
                continue;
            }
            catch (BudgetExceededException)
            {
                // The restart below releases the reserved memory before waiting for more. Calls that wait while holding memory could
                // deadlock.
            }

            var remaining = ResponseBudget.Timeout - time.GetElapsedTime(started);
            if (remaining <= TimeSpan.Zero || !await progress.RestartWithReservationAsync(remaining))
            {
                throw new RpcException(AdmissionErrors.NoMemoryForResponse);
            }
        }
    }

    /// <summary>Runs the last steps of a read, in about their order. The read is not restarted from here on.</summary>
    /// <param name="step">Gets the number of a step. It must be thread-safe, and take about a millisecond.</param>
    /// <param name="getRequests">Returns the number of this member's writes and reads so far.</param>
    public void RunSteps(ReadProgress progress, int count, Action<int> step, Func<long> getRequests)
    {
        if (progress.IsExpensive)
        {
            var before = getRequests();
            _expensive.Share(count, step, progress.OnWork, hasOtherClients: () => getRequests() != before);
            return;
        }

        for (var number = 0; number < count; number++)
        {
            step(number);
        }
    }

    /// <summary>Runs work that is known to be expensive. The caller reserves any memory that the result needs.</summary>
    /// <remarks>All such work takes turns as one user.</remarks>
    public Task<T> RunExpensiveAsync<T>(Func<T> read, CancellationToken cancellation) => _expensive.RunAsync("", read, cancellation);
}
