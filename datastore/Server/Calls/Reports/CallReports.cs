// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Tracing;

namespace Raft.Server.Calls.Reports;

/// <summary>The one place at which each call is reported, whichever way it came and however it ended.</summary>
internal sealed class CallReports(CallAccounting accounting, CallAudit audit, CallTracer tracer)
{
    /// <summary>Records the facts that the JSON gateway does not pass on to its gRPC call.</summary>
    public void Begin(Call call, HttpContext context)
    {
        if (audit.IsOn)
            call.Caller.Certificate = context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
        if (tracer.IsOn)
            call.Trace = new(context.Request.Headers.TraceParent, context.Request.Headers.TraceState);
    }

    /// <summary>Reports a call whose status is in its gRPC response. Call this before the server finishes the response.</summary>
    /// <param name="metrics">Null if the call was not counted at its start.</param>
    public void End(Call call, HttpContext context, MethodMetrics? metrics)
    {
        var (code, isUnary) = (GrpcStatus.Of(context), metrics is { Type: MethodType.Unary });
        var responseBytes = 0L;
        if (isUnary && code == StatusCode.OK)
        {
            metrics!.Sent(responseBytes = call.SentParts?.Bytes ?? GrpcStatus.UnsentMessageBytes(context));
        }
        else if (metrics is not null && code is StatusCode.OK or StatusCode.Cancelled or StatusCode.Unknown or StatusCode.Internal
            && context.RequestAborted.IsCancellationRequested)
        {
            // The client aborted the call, so the server's status merely reports the interruption and never reaches the client. Record the
            // code that the client sees instead.
            var hasExpired = isUnary && GrpcStatus.HasExpired(context, Stopwatch.GetElapsedTime(call.Started));
            code = hasExpired ? StatusCode.DeadlineExceeded : StatusCode.Cancelled;
        }

        End(call, context, metrics, new(code, audit.IsOn && code != StatusCode.OK ? GrpcStatus.MessageOf(context) : ""), responseBytes);
    }

    /// <summary>Reports a call that the JSON gateway has rejected itself.</summary>
    public void Reject(Call call, HttpContext context, MethodMetrics? metrics, Status status) =>
        End(call, context, metrics, status, responseBytes: 0);

    private void End(Call call, HttpContext context, MethodMetrics? metrics, Status status, long responseBytes)
    {
        call.Phases.Enter(CallPhase.Other);
        if (metrics is not null)
        {
            // As in etcd, the duration of a unary call excludes the wait for its client.
            var clientTime = metrics.Type == MethodType.Unary ? call.SentParts?.ClientTime : null;
            var duration = Stopwatch.GetElapsedTime(call.Started) - (clientTime ?? TimeSpan.Zero);
            metrics.End(status.StatusCode, duration, call.Phases[CallPhase.Reading].Time);
            accounting.Complete(call, metrics.Type, duration, responseBytes);
        }

        if (audit.IsOn)
            audit.End(call, context, status);
        if (tracer.IsOn)
            tracer.End(call, status.StatusCode);
        call.End();
    }
}
