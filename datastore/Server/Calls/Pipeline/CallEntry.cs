// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Pipeline;

/// <summary>Admits each call before its request is decoded, and reports its end.</summary>
internal sealed class CallEntry(MemberHost host, AuthGate gate, CallLimiter limiter, ResponseBudget responses, CallReports reports)
{
    /// <summary>Returns the reason for refusing a call, or null. Dispose of <paramref name="open"/> when the call completes.</summary>
    public Status? Admit(Call call, HttpContext context, out CallLimiter.OpenCall open)
    {
        open = default;
        reports.Begin(call, context);
        if (call.Policy.Access == Access.Peer)
            return null;

        // A member that has not caught up does not know whether authentication is on. The guard asks the gate once it does.
        var member = host.Running;
        var waitsForStart = call.Policy.AwaitsStart && member is { Start.HasCaughtUp: false };
        if (!waitsForStart && !gate.Admits(member?.Store.Auth, call.IsJson ? null : context))
            return AuthGate.Closed;

        // A retry after a timeout can have a timeout of zero. gRPC for ASP.NET Core would run it without any deadline.
        if (!call.IsJson && context.Request.Headers.GrpcTimeout.Count > 0 && call.Deadline.Timeout == TimeSpan.Zero)
            return CallDeadline.Exceeded;
        return limiter.TryStart(call, context, out open) ? null : call switch
        {
            { IsJson: false, Policy.ShortName: "Watch/Watch" } => LimitErrors.TooManyWatchStreams,
            { Policy.ShortName: "Auth/Authenticate" } => LimitErrors.TooManyLogins,
            _ => LimitErrors.TooManyCalls,
        };
    }

    /// <summary>Middleware for gRPC. It is not async, which avoids an allocation for the many reads that complete synchronously.</summary>
    public Task ServeAsync(HttpContext context, RequestDelegate next, MethodPolicy policy, MethodMetrics? metrics)
    {
        var call = Call.Begin(context, policy);
        metrics?.Start(context);
        var serving = Task.CompletedTask;
        if (Admit(call, context, out var open) is { } refusal)
        {
            EarlyRejection.Respond(context, refusal);
            if (refusal.Equals(LimitErrors.TooManyWatchStreams))
                serving = CallLimiter.PauseRefusedWatchAsync(context);
        }
        else
        {
            try
            {
                serving = next(context);
            }
            catch (Exception error)
            {
                serving = Task.FromException(error);
            }
        }

        if (!serving.IsCompletedSuccessfully || ResponseBudget.HasLargeUnsentResponse(context))
            return AwaitEndAsync(serving, call, context, metrics, open);

        using (open)
            End(call, context, metrics);
        return serving;
    }

    private async Task AwaitEndAsync(Task serving, Call call, HttpContext context, MethodMetrics? metrics, CallLimiter.OpenCall open)
    {
        using (open)
        {
            try
            {
                await serving;
            }
            finally
            {
                End(call, context, metrics);
            }

            // gRPC buffers the response without flushing it. Flush here, so that the call counts towards the limit and keeps its memory
            // until the response has been sent.
            if (ResponseBudget.HasLargeUnsentResponse(context))
            {
                var body = context.Response.BodyWriter;
                var bytes = body.UnflushedBytes;
                await responses.AwaitSendAsync(body.FlushAsync().AsTask(), context, bytes);
            }
        }
    }

    private void End(Call call, HttpContext context, MethodMetrics? metrics)
    {
        MalformedRequests.CorrectStatus(context);
        if (call.Caller.MetLimits?.RefusedBy is { } limit && GrpcStatus.FieldsOf(context) is { IsReadOnly: false } fields)
            fields[CallLimits.TrailerName] = limit.Name;
        reports.End(call, context, metrics);
        if (host.IsLeaving)
            StopRefusal.OfferRepetition(call, context);
    }
}
