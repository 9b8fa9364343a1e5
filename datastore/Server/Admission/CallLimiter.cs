// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Metrics;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Limits the number of open client calls, because even an idle call uses memory. Writes that wait have their own limit, so that
/// they cannot keep other calls out. Also records the metrics for each call.
/// </summary>
internal sealed class CallLimiter(ServerOptions options, WriteGate writes)
{
    private readonly int _max = options.OpenCallsMax;

    private int _open;

    /// <summary>Middleware that serves a gRPC call unless it has expired or the limit is reached.</summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next, MethodMetrics? metrics)
    {
        var call = CallMetrics.Start(metrics);

        // A retry after a timeout can have a timeout of zero. gRPC for ASP.NET Core would run it without any deadline.
        var hasExpired = context.Request.Headers.GrpcTimeout.Count > 0 && CallDeadline.Of(context).Timeout == TimeSpan.Zero;
        if (!hasExpired && TryStart())
        {
            return ServeAsync(context, next, call);
        }

        EarlyRejection.Respond(context, hasExpired ? CallDeadline.Exceeded : AdmissionErrors.TooManyCalls);
        call.End(context);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Admits a call, or returns false if the limit has been reached. Invoke <see cref="End"/> when an admitted call completes.
    /// </summary>
    public bool TryStart()
    {
        if (Interlocked.Increment(ref _open) - writes.Waiting <= _max)
        {
            return true;
        }

        End();
        return false;
    }

    public void End() => Interlocked.Decrement(ref _open);

    /// <summary>
    /// Serves an admitted call. This method is not async, which avoids an allocation for the many reads that complete synchronously.
    /// </summary>
    private Task ServeAsync(HttpContext context, RequestDelegate next, CallMetrics call)
    {
        Task serving;
        try
        {
            serving = next(context);
        }
        catch
        {
            call.End(context);
            End();
            throw;
        }

        if (!serving.IsCompletedSuccessfully || ResponseBudget.HasLargeUnsentResponse(context))
        {
            return AwaitEndAsync(serving, context, call);
        }

        MalformedRequests.CorrectStatus(context);
        call.End(context);
        End();
        return serving;
    }

    private async Task AwaitEndAsync(Task serving, HttpContext context, CallMetrics call)
    {
        try
        {
            try
            {
                await serving;
                MalformedRequests.CorrectStatus(context);
            }
            finally
            {
                call.End(context);
            }

            // gRPC buffers the response without flushing it. Flush here, so that the call counts towards the limit and keeps its memory
            // reservation until the response has been sent.
            if (context.Features.Get<UnsentRange>() is { } range)
            {
                await range.SendAsync(context.Response.BodyWriter);
            }
            else if (ResponseBudget.HasLargeUnsentResponse(context))
            {
                await context.Response.BodyWriter.FlushAsync();
            }
        }
        finally
        {
            End();
        }
    }
}
