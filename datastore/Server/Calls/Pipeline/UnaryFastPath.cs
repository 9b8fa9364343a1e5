// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls.Pipeline;

/// <summary>
/// Serves the common form of a unary call: a single uncompressed message that has been fully received. All other requests pass through to
/// gRPC for ASP.NET Core, which responds in the same way at a higher cost. A test compares the responses of both paths.
/// </summary>
/// <remarks>
/// The library's work per call costs about as much as reading a key. This path starts a timer only if the call waits. With 1,000 clients,
/// a serializable read with a deadline therefore needs a quarter less CPU time. Interceptors and response compression do not apply, and a
/// deadline is reported only when the handler returns or waits.
/// </remarks>
/// <param name="handler">
/// Implements the method, and returns a message or a <see cref="ResponseInParts"/>. It may fail only with an <see cref="RpcException"/>.
/// </param>
/// <param name="bytesMax">The maximum size of a request, in bytes.</param>
internal sealed class UnaryFastPath<TRequest, TResponse>(
    MessageParser<TRequest> parser, MethodGuard guard, Func<TRequest, HttpContext, Task<TResponse>> handler, int bytesMax,
    TimeProvider time) : IMiddleware
    where TRequest : class, IMessage<TRequest>
    where TResponse : class
{
    /// <summary>The HTTP/2 error code CANCEL (RFC 9113, section 7).</summary>
    private const int Cancel = 8;

    /// <summary>A timer treats a shorter delay as no delay.</summary>
    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var headers = context.Request.Headers;
        var body = context.Request.BodyReader;
        var call = Call.Of(context);
        var deadline = headers.GrpcTimeout.Count == 0 ? null : call.Deadline;
        if (!HttpProtocol.IsHttp2(context.Request.Protocol) || !GrpcContentType.IsProtobuf(headers.ContentType)
            || deadline is { Timeout: null } || !body.TryRead(out var read))
        {
            return next(context);
        }

        var buffer = read.Buffer;
        if (!read.IsCompleted || buffer.Length > bytesMax || !MessageFrame.IsSingleUncompressed(buffer) || Parse(buffer) is not { } request)
        {
            body.AdvanceTo(buffer.Start);
            return next(context);
        }

        body.AdvanceTo(buffer.End);
        return ServeAsync(call, context, request, deadline);
    }

    private TRequest? Parse(in ReadOnlySequence<byte> frame)
    {
        try
        {
            return parser.ParseFrom(frame.Slice(MessageFrame.PrefixBytes));
        }
        catch (Exception)
        {
            return null; // gRPC reports the error
        }
    }

    private async Task ServeAsync(Call call, HttpContext context, TRequest request, CallDeadline? deadline)
    {
        try
        {
            await guard.CheckAsync(call, context, request);
            var serving = handler(request, context);
            if (deadline is not null && !await CompletesInTimeAsync(serving, deadline))
            {
                await ExpireAsync(context, serving);
                return;
            }

            var result = await serving;
            if (result is ResponseInParts parts)
            {
                await parts.SendAsync();
            }
            else
            {
                var (response, message) = (context.Response, call.Response = (IMessage)result);
                response.Headers.ContentType = GrpcContentType.Default;
                await response.StartAsync();
                MessageFrame.Write(response.BodyWriter, message, message.CalculateSize());
            }

            context.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers.GrpcStatus = "0";
        }
        catch (RpcException error) when (context.Response.HasStarted)
        {
            EarlyRejection.SetStatus(context.Features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers, error.Status);
        }
        catch (RpcException error)
        {
            EarlyRejection.Respond(context, error.Status);
        }
    }

    private async ValueTask<bool> CompletesInTimeAsync(Task call, CallDeadline deadline)
    {
        // Timers use a coarse clock, and can fire a few milliseconds early.
        while (!call.IsCompleted && deadline.Remaining + CallDeadline.Margin is { Ticks: > 0 } remaining)
        {
            await call.WaitAsync(remaining + TimerResolution, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return call.IsCompleted;
    }

    private static async Task ExpireAsync(HttpContext context, Task call)
    {
        try
        {
            EarlyRejection.Respond(context, CallDeadline.Exceeded);
            await context.Response.CompleteAsync();
            context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(Cancel);
        }
        finally
        {
            // The handler still uses the context and must count towards the admission limits until it returns.
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <summary>A response that writes itself, and enforces the deadline from then on. Until it is sent, it holds nothing.</summary>
internal sealed record ResponseInParts(Func<Task> SendAsync);
