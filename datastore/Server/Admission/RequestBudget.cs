// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Raft.Server.Metrics;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Limits the memory used by large requests, from their arrival until the server has responded. gRPC reads a request completely before any
/// other code can reject it. Without this limit, large requests could exhaust memory before any of them reaches the node.
/// </summary>
internal sealed class RequestBudget(ServerOptions options, TimeProvider time, IHostApplicationLifetime lifetime, GrpcMetrics metrics)
{
    /// <summary>The size of the gRPC message prefix (compression flag and length), in bytes.</summary>
    private const int PrefixBytes = 5;

    private readonly MemoryBudget _budget = new(MemoryLimits.RequestBytes);

    /// <summary>Creates an empty reservation for a request.</summary>
    public Reservation CreateReservation(HttpContext context) => _budget.CreateReservation(context.Connection.RemoteIpAddress);

    /// <summary>Creates a reader that reserves memory as the body arrives.</summary>
    public RequestBodyReader CreateBodyReader(HttpContext context, Reservation reservation, bool isStream) =>
        new(context.Request.BodyReader, reservation, time, isStream, lifetime.ApplicationStopping);

    /// <summary>
    /// Middleware that waits until the request message has arrived, and serves the call if there is enough memory. Client-streaming calls
    /// pass through, because gRPC reads their messages one at a time.
    /// </summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.Type is MethodType.Unary or MethodType.ServerStreaming
            ? AdmitSingleRequestAsync(context, next)
            : next(context);

    /// <summary>
    /// Admits a call with a single request message. Small requests usually arrive together with their headers and take a fast path that
    /// neither reserves nor allocates memory.
    /// </summary>
    private Task AdmitSingleRequestAsync(HttpContext context, RequestDelegate next)
    {
        var body = context.Request.BodyReader;
        var isSmall = false;
        if (body.TryRead(out var read))
        {
            // The pattern matches an uncompressed message whose declared length fits into an int (its first byte is below 0x80).
            isSmall = read.IsCompleted && read.Buffer.Length < RequestBodyReader.LargeBytes && read.Buffer.FirstSpan is [0, < 0x80, ..];
            if (isSmall)
            {
                CountRequest(context, read.Buffer);
            }

            body.AdvanceTo(read.Buffer.Start);
        }

        return isSmall ? next(context) : AdmitArrivingRequestAsync(context, next);
    }

    private async Task AdmitArrivingRequestAsync(HttpContext context, RequestDelegate next)
    {
        using var reservation = CreateReservation(context);
        if (await ReceiveAsync(context, reservation) is { } rejection)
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
    private async ValueTask<Status?> ReceiveAsync(HttpContext context, Reservation reservation)
    {
        using var body = CreateBodyReader(context, reservation, isStream: false);
        while (await body.TryReadAsync())
        {
            var hasPrefix = body.Buffer.Length >= PrefixBytes;
            var announcedBytes = hasPrefix ? ReadLength(body.Buffer) : 0;
            if (announcedBytes > int.MaxValue)
            {
                return MalformedRequests.TooLarge;
            }

            if (body.Buffer.FirstSpan is [> 1, ..])
            {
                return MalformedRequests.UnknownFlag;
            }

            if (body.IsCompleted
                || (hasPrefix && (announcedBytes > options.ReceivedBytesMax || body.Buffer.Length > PrefixBytes + announcedBytes)))
            {
                // For a compressed request, reserve the maximum message size, because the decompressed size is not known yet.
                var isReserved = !IsCompressed(body.Buffer) || body.TryReserve(options.ReceivedBytesMax);
                CountRequest(context, body.Buffer);
                body.LeaveInPipe();
                return isReserved ? null : body.Rejection;
            }

            body.AdvanceTo(body.Buffer.Start);
        }

        return body.Rejection;
    }

    private void CountRequest(HttpContext context, ReadOnlySequence<byte> request)
    {
        if (request.Length >= PrefixBytes)
        {
            metrics.Find(context)?.Received(request.Length - PrefixBytes);
        }
    }

    private static bool IsCompressed(ReadOnlySequence<byte> buffer) => buffer.FirstSpan is [not 0, ..];

    private static long ReadLength(ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }
}
