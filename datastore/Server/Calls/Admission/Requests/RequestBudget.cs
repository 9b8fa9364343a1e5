// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Grpc.Core;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Admission.Requests;

/// <summary>
/// Limits the memory used by large requests, from their arrival until the server has responded. gRPC reads a request completely before any
/// other code can reject it. Without this limit, large requests could exhaust memory before any of them reaches the node.
/// </summary>
internal sealed class RequestBudget(LimitTable limits, ServerOptions options, TimeProvider time, StopSignals signals)
{
    private readonly FairLimiter _memory = new(limits.RequestMemory);

    /// <summary>Creates the call's <see cref="CallLimits.RequestMemory"/>.</summary>
    public Permit CreatePermit(HttpContext context)
    {
        var call = Call.Of(context);
        return call.Caller.Limits.RequestMemory = _memory.CreatePermit(call.Caller);
    }

    /// <summary>Creates a reader that reserves memory as the body arrives.</summary>
    public RequestBodyReader CreateBodyReader(HttpContext context, Permit permit, bool isStream) =>
        new(context.Request.BodyReader, permit, limits.RequestPause, time, isStream, signals.Closed);

    /// <summary>
    /// Middleware for calls with a single request message. Waits until the message has arrived, and serves the call if there is enough
    /// memory. Small requests usually arrive together with their headers, in which case this method neither reserves nor allocates memory.
    /// </summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next, MethodMetrics? metrics)
    {
        var body = context.Request.BodyReader;
        var isSmall = false;
        if (body.TryRead(out var read))
        {
            // The pattern matches an uncompressed message whose declared length fits into an int (its first byte is below 0x80).
            isSmall = read.IsCompleted && read.Buffer.Length < RequestBodyReader.LargeBytes && read.Buffer.FirstSpan is [0, < 0x80, ..];
            if (isSmall)
            {
                CountRequest(metrics, read.Buffer);
            }

            body.AdvanceTo(read.Buffer.Start);
        }

        return isSmall ? next(context) : AdmitArrivingRequestAsync(context, next, metrics);
    }

    private async Task AdmitArrivingRequestAsync(HttpContext context, RequestDelegate next, MethodMetrics? metrics)
    {
        using var permit = CreatePermit(context);
        if (await ReceiveAsync(context, permit, metrics) is { } rejection)
        {
            EarlyRejection.Respond(context, rejection);
        }
        else
        {
            await next(context);
        }
    }

    /// <summary>Waits until the request has arrived, and leaves it in the pipe for gRPC.</summary>
    /// <returns>
    /// The reason for rejecting the request, or null if gRPC can read it. gRPC itself rejects requests that are too large.
    /// </returns>
    private async ValueTask<Status?> ReceiveAsync(HttpContext context, Permit permit, MethodMetrics? metrics)
    {
        using var body = CreateBodyReader(context, permit, isStream: false);
        while (await body.TryReadAsync())
        {
            var hasPrefix = body.Buffer.Length >= MessageFrame.PrefixBytes;
            var announcedBytes = hasPrefix ? MessageFrame.ReadLength(body.Buffer) : 0;
            if (announcedBytes > int.MaxValue)
            {
                return MalformedRequests.TooLarge;
            }

            if (body.Buffer.FirstSpan is [> 1, ..])
            {
                return MalformedRequests.UnknownFlag;
            }

            var hasExtraBytes = body.Buffer.Length > MessageFrame.PrefixBytes + announcedBytes;
            if (body.IsCompleted || announcedBytes > options.ReceivedBytesMax || hasExtraBytes)
            {
                // For a compressed request, reserve the maximum message size, because the decompressed size is not known yet.
                var isReserved = !IsCompressed(body.Buffer) || body.TryReserve(options.ReceivedBytesMax);
                CountRequest(metrics, body.Buffer);
                body.LeaveInPipe();
                return isReserved ? null : body.Rejection;
            }

            body.AdvanceTo(body.Buffer.Start);
        }

        return body.Rejection;
    }

    private static void CountRequest(MethodMetrics? metrics, ReadOnlySequence<byte> request)
    {
        if (request.Length >= MessageFrame.PrefixBytes)
        {
            metrics?.Received(request.Length - MessageFrame.PrefixBytes);
        }
    }

    private static bool IsCompressed(ReadOnlySequence<byte> buffer) => buffer.FirstSpan is [not 0, ..];
}
