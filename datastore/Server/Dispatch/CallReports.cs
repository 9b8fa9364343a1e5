// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Server.Calls;
using Raft.Server.Metrics;

namespace Raft.Server.Dispatch;

/// <summary>The one place at which each call is reported, whichever way it came and however it ended.</summary>
internal sealed class CallReports(CallAccounting accounting)
{
    /// <summary>Reports a call whose status is in its gRPC response. Call this before the server finishes the response.</summary>
    /// <param name="metrics">Null if the call was not counted at its start.</param>
    public void End(Call call, HttpContext context, MethodMetrics? metrics)
    {
        var (code, isUnary) = (GrpcStatus.Of(context), metrics is { Type: MethodType.Unary });
        var responseBytes = 0L;
        if (isUnary && code == StatusCode.OK)
        {
            metrics!.Sent(responseBytes = call.SentList?.Bytes ?? GrpcStatus.UnsentMessageBytes(context));
        }
        else if (code is StatusCode.OK or StatusCode.Cancelled or StatusCode.Unknown or StatusCode.Internal
            && context.RequestAborted.IsCancellationRequested)
        {
            // The client aborted the call, so the server's status merely reports the interruption and never reaches the client. Record the
            // code that the client sees instead.
            var hasExpired = isUnary && GrpcStatus.HasExpired(context, Stopwatch.GetElapsedTime(call.Started));
            code = hasExpired ? StatusCode.DeadlineExceeded : StatusCode.Cancelled;
        }

        End(call, metrics, code, responseBytes);
    }

    /// <summary>Reports a call that the JSON gateway has rejected itself.</summary>
    public void Reject(Call call, MethodMetrics? metrics, Status status) => End(call, metrics, status.StatusCode, responseBytes: 0);

    private void End(Call call, MethodMetrics? metrics, StatusCode code, long responseBytes)
    {
        call.Phases.Enter(CallPhase.Other);
        if (metrics is null)
            return;

        // As in etcd, the duration of a unary call excludes the wait for its client.
        var clientTime = metrics.Type == MethodType.Unary ? call.SentList?.ClientTime : null;
        var duration = Stopwatch.GetElapsedTime(call.Started) - (clientTime ?? TimeSpan.Zero);
        metrics.End(code, duration, call.Phases[CallPhase.Reading].Time);
        accounting.Complete(call, metrics.Type, duration, responseBytes);
    }
}
