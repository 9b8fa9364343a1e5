// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Reads;

/// <summary>
/// Runs reads whose cost is not known in advance. A read starts on the calling thread. If it turns out to be expensive, it continues or
/// restarts in the background. If its response does not fit into the <see cref="ResponseBudget"/>, it restarts once memory is available.
/// </summary>
internal sealed class ReadScheduler(LimitTable limits, ResponseBudget budget, TimeProvider time, Func<ulong>? getCommitIndex = null)
{
    private readonly ExpensiveReadLimiter _expensive = new(limits, getCommitIndex ?? (static () => 0), time);

    /// <summary>Runs a read. The memory for its response stays reserved until the call completes.</summary>
    /// <param name="argument">The state passed to <paramref name="read"/>. This avoids allocating a closure for each call.</param>
    /// <param name="read">Produces the response, and reports to the observer. It may be called more than once.</param>
    /// <param name="isExpensive">Whether to start in the background.</param>
    /// <exception cref="RpcException">The read exceeds its time limit or its deadline, or needs too much memory.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async ValueTask<T> RunAsync<TArgument, T>(
        HttpContext context, TArgument argument, Func<TArgument, ReadProgress, T> read, bool isExpensive = false)
    {
        context.RequestAborted.ThrowIfCancellationRequested();
        using var progress = new ReadProgress(limits, budget, context, time, isExpensive);
        while (true)
        {
            try
            {
                var response = progress.IsExpensive
                    ? await Call.Of(context).Deadline.WaitAsync<T>(
                        ended => new(_expensive.RunAsync(Call.Of(context).Caller, () => read(argument, progress), ended)))
                    : read(argument, progress);
                progress.Complete();
                return response;
            }
            catch (ExpensiveReadException)
            {
                // A read that queues must hold nothing, or a long queue would take the memory of the cheap reads.
                if (!progress.CanContinue || !_expensive.HasFreeSlot)
                {
                    progress.Restart();
                }

                continue;
            }
            catch (BudgetExceededException)
            {
                // The restart below releases the reserved memory before waiting for more. Calls that wait while holding memory could
                // deadlock.
            }

            await progress.RestartWithMemoryAsync();
        }
    }

    /// <summary>Runs the steps of a read whose memory is already reserved, in about their order.</summary>
    /// <param name="step">Gets the number of a step. It must be thread-safe, and take about a millisecond.</param>
    /// <param name="isExpensive">Whether the steps run in the background. Otherwise, they run before this method returns.</param>
    /// <param name="getRequests">Returns the number of this member's writes and reads so far.</param>
    public async Task RunStepsAsync(HttpContext context, int count, Action<int> step, bool isExpensive, Func<long> getRequests)
    {
        if (!isExpensive)
        {
            for (var number = 0; number < count; number++)
            {
                step(number);
            }

            return;
        }

        await RunAsync(context, getRequests(), (before, progress) =>
        {
            _expensive.RunSteps(count, step, progress.OnWork, hasOtherClients: () => getRequests() != before);
            return true;
        }, isExpensive);
    }

    /// <summary>Runs work that is known to be expensive. The caller reserves any memory that the result needs.</summary>
    /// <remarks>All such work takes turns as one user.</remarks>
    public Task<T> RunExpensiveAsync<T>(Func<T> read, CancellationToken cancellation) =>
        _expensive.RunAsync(caller: null, read, cancellation);
}
