// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Connections;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// etcd's JSON gateway: serves each API method as a POST request with JSON, for clients without gRPC. Each request becomes an in-process
/// gRPC call (see <see cref="LocalCall"/>). Streaming responses are sent as newline-delimited JSON, or over a WebSocket.
/// </summary>
internal static class GatewayEndpoints
{
    /// <summary>
    /// Maximum size of a JSON request, as a multiple of the maximum message size. The factor allows for base64 encoding and field names.
    /// </summary>
    private const int JsonOverhead = 2;

    /// <summary>The response size, in bytes, at which the conversion to JSON counts as an expensive read.</summary>
    private const int ExpensiveBytes = 128 * 1024;

    /// <summary>How long a client has to read the response before the server closes the connection.</summary>
    private static readonly TimeSpan CloseDelay = TimeSpan.FromSeconds(1);

    public static void MapGateway(this IEndpointRouteBuilder endpoints)
    {
        // Also serve each route under the legacy /v3beta prefix, which etcd 3.5 still accepts.
        foreach (var (path, method) in GatewayRoutes.All
            .SelectMany(static route => new[] { route, ("/v3beta" + route.Path["/v3".Length..], route.Method) }))
        {
            var target = new GatewayMethod(method, endpoints.ServiceProvider);
            endpoints.Map(
                path, (HttpContext context, ServerOptions options, CallEntry entry, RequestBudget requests, ResponseBudget responses) =>
                AdmitAsync(context, entry, target, () => ServeAsync(context, options, requests, responses, target)))
                .WithMetadata(target);
        }
    }

    /// <summary>Adds the WebSocket middleware if the endpoint belongs to the gateway.</summary>
    public static void UseGatewayWebSockets(this IApplicationBuilder pipeline, Endpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<GatewayMethod>() is not null)
        {
            pipeline.UseWebSockets();
        }
    }

    private static async Task AdmitAsync(HttpContext context, CallEntry entry, GatewayMethod target, Func<Task> serve)
    {
        var (method, isWebSocket) = (target.Method, context.WebSockets.IsWebSocketRequest);
        context.Response.ContentType = "application/json";
        if (!HttpMethods.IsPost(context.Request.Method) && !isWebSocket)
        {
            await FailAsync(context, method, new Status(StatusCode.Unimplemented, "Method Not Allowed"));
            return;
        }

        if (!isWebSocket)
        {
            ReuseNotice.Observe(context);
        }

        var call = Call.Begin(context, target.Policy);
        call.IsJson = true;
        if (entry.Admit(call, context, out var open) is { } refusal)
        {
            var metrics = context.RequestServices.GetRequiredService<GrpcMetrics>().Find(target.Endpoint);
            metrics?.Start(context);
            context.RequestServices.GetRequiredService<CallReports>().Reject(call, context, metrics, refusal);
            await FailAsync(context, method, refusal);
            return;
        }

        using (open)
        {
            await (isWebSocket ? GatewayWebSocket.ServeAsync(context, serve) : serve());
        }
    }

    private static async Task ServeAsync(
        HttpContext context, ServerOptions options, RequestBudget requests, ResponseBudget responses, GatewayMethod target)
    {
        var method = target.Method;
        using var permit = requests.CreatePermit(context);
        using var body = requests.CreateBodyReader(context, permit, method.IsClientStreaming);
        if (method.IsServerStreaming && !target.IsRange)
        {
            responses.UseJsonStream(context);
        }

        try
        {
            var values = GatewayJson.ReadValuesAsync(body, method.InputType, options.MaxRequestBytes * JsonOverhead);
            await (method.IsClientStreaming
                ? ServeRequestStreamAsync(context, target, body, values)
                : ServeRequestAsync(context, responses, target, values));
        }
        catch (RpcException error)
        {
            // The message about a request that could not be parsed can quote a value or a password.
            if (Call.Of(context) is { HasEnded: false } call)
            {
                context.RequestServices.GetRequiredService<CallReports>().Reject(call, context, metrics: null, new(error.StatusCode, ""));
            }

            if (body.Rejection.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Unavailable or StatusCode.Cancelled
                && HttpProtocol.IsHttp11(context.Request.Protocol) && !context.Response.HasStarted)
            {
                await FailAndCloseAsync(context, method, error.Status);
            }
            else
            {
                await FailAsync(context, method, error.Status);
            }
        }
        catch (Exception error) when (error is IOException
            || (error is OperationCanceledException && context.RequestAborted.IsCancellationRequested))
        {
            // The client has closed the connection.
        }
    }

    private static async Task ServeRequestAsync(
        HttpContext context, ResponseBudget responses, GatewayMethod target, IAsyncEnumerable<JsonRequest> values)
    {
        // As in etcd, the rest of the body is ignored, and an empty body is an empty request.
        var json = await values.FirstOrDefaultAsync() ?? new(new("{}"u8.ToArray()), target.Method.InputType);
        target = target.For(json.Text);
        await context.RequestServices.GetRequiredService<StartGate>().PassAsync(context); // while the request is still encoded
        await using var call = target.CreateCall(context);
        await call.SendAsync(json.ToMessage(target.Method.InputType));
        call.EndSending();
        await (target.IsRange ? call.NextAsync(target.Method.OutputType.Parser) // waits until the writer has sent the response
            : target.Method.IsServerStreaming ? RespondWithStreamAsync(context, target.Method, call, Task.CompletedTask)
            : RespondAsync(context, responses, target.Method, call));
    }

    /// <summary>
    /// Forwards requests and responses concurrently. Waits for the sending task before returning, because that task uses the call and the
    /// request body.
    /// </summary>
    private static async Task ServeRequestStreamAsync(
        HttpContext context, GatewayMethod target, RequestBodyReader body, IAsyncEnumerable<JsonRequest> values)
    {
        await using var call = target.CreateCall(context);
        var sending = SendAsync(target.Method, values, call);
        try
        {
            await RespondWithStreamAsync(context, target.Method, call, sending);
        }
        finally
        {
            body.Cancel();
            call.Abort();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Sends the requests to the gRPC method. On failure, aborts the call and rethrows the exception.</summary>
    private static async Task SendAsync(MethodDescriptor method, IAsyncEnumerable<JsonRequest> values, LocalCall call)
    {
        try
        {
            await foreach (var json in values)
            {
                await call.SendAsync(json.ToMessage(method.InputType));
            }

            call.EndSending();
        }
        catch
        {
            call.Abort();
            throw;
        }
    }

    private static async Task RespondAsync(HttpContext context, ResponseBudget responses, MethodDescriptor method, LocalCall call)
    {
        var response = await call.ResponseAsync(method.OutputType.Parser);
        await responses.EnsureReservedAsync(context, response);

        // The kernel can buffer much of the response, and then hides that a slow client keeps reading. Base64 adds a third.
        var bytes = response.CalculateSize() * 4L / 3;
        foreach (var (json, isLast) in JsonResponse.FormatInParts(response))
        {
            await responses.AwaitSendAsync(JsonOutput.WriteAsync(context, json, isLast), context, bytes);
            if (!isLast)
            {
                // A fast client would otherwise keep this thread until the end.
                await Task.Yield();
                context.RequestAborted.ThrowIfCancellationRequested();
            }
        }
    }

    private static async Task RespondWithStreamAsync(HttpContext context, MethodDescriptor method, LocalCall call, Task sending)
    {
        var watches = context.RequestServices.GetRequiredService<WatchScheduler>();
        var responses = context.RequestServices.GetRequiredService<ResponseBudget>();

        // An endless stream ends when the member stops, but its client may not be reading.
        var stopping = method.Name is "Watch" or "Observe" ? context.RequestServices.GetRequiredService<MemberHost>().Stopping : default;
        try
        {
            while (true)
            {
                // One write can produce a large response on every watch stream. The other streaming methods reserve memory themselves.
                var bytes = method.IsClientStreaming ? await call.PeekSizeAsync() : 0;
                using var permit = bytes >= ResponseBudget.LargeBytes ? await watches.ReserveAsync(context, bytes) : null;
                if (await call.NextAsync(method.OutputType.Parser) is not { } response)
                {
                    return;
                }

                var json = await FormatAsync(context, response);
                var writing = responses.AwaitEventAsync(WriteAsync(context, method, json), context, json.Length);
                await writing.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!writing.IsCompleted && await Task.WhenAny(writing, Task.Delay(CloseDelay)) != writing)
                {
                    context.Abort();
                }

                await writing;
            }
        }
        catch when (call.RequestAborted.IsCancellationRequested && !context.RequestAborted.IsCancellationRequested)
        {
            await sending; // rethrows the error that aborted the call
            throw;
        }
    }

    /// <summary>Sends and flushes one JSON value.</summary>
    /// <remarks>Some clients parse each chunk of a stream on its own, so a message and its line break must be one write.</remarks>
    private static Task WriteAsync(HttpContext context, MethodDescriptor method, ReadOnlyMemory<byte> json) => JsonOutput.WriteAsync(
        context, method.IsServerStreaming && context.Features.Get<GatewayWebSocket>() is null ? (byte[])[.. json.Span, (byte)'\n'] : json);

    /// <summary>Converts a message of a stream. A large one can take seconds, so it is converted outside the thread pool.</summary>
    private static async ValueTask<ReadOnlyMemory<byte>> FormatAsync(HttpContext context, IMessage response) =>
        response.CalculateSize() < ExpensiveBytes
            ? JsonResponse.Format(response, isStreamed: true)
            : await context.RequestServices.GetRequiredService<ReadScheduler>()
                .RunExpensiveAsync(() => JsonResponse.Format(response, isStreamed: true), context.RequestAborted);

    /// <summary>
    /// Responds with an error and closes the connection. Kestrel would otherwise wait for the rest of the body, which may never arrive.
    /// </summary>
    private static async Task FailAndCloseAsync(HttpContext context, MethodDescriptor method, Status status)
    {
        context.Response.Headers.Connection = "close";
        await FailAsync(context, method, status);
        await context.Response.CompleteAsync();
        await Task.Delay(CloseDelay, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        context.Abort();
    }

    /// <summary>Responds with an error in the format of grpc-gateway v1, which etcd uses.</summary>
    private static Task FailAsync(HttpContext context, MethodDescriptor method, Status status)
    {
        var httpStatus = GetHttpStatus(status.StatusCode);
        if (!context.Response.HasStarted)
        {
            context.Response.StatusCode = (int)httpStatus;
            context.Response.Headers[CallLimits.TrailerName] = Call.Of(context).Caller.MetLimits?.RefusedBy?.Name;
        }

        if (!method.IsServerStreaming)
        {
            return WriteAsync(context, method, JsonSerializer.SerializeToUtf8Bytes(
                new GatewayError(status.Detail, status.Detail, (int)status.StatusCode), GatewayErrorJson.Default.GatewayError));
        }

        var details = new StreamErrorDetails(
            (int)status.StatusCode, (int)httpStatus, status.Detail, string.Create(CultureInfo.InvariantCulture, $"{httpStatus}"));
        return WriteAsync(context, method, JsonSerializer.SerializeToUtf8Bytes(
            new StreamError(details), GatewayErrorJson.Default.StreamError));
    }

    private static HttpStatusCode GetHttpStatus(StatusCode code) => code switch
    {
        StatusCode.Cancelled => HttpStatusCode.RequestTimeout,
        StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.FailedPrecondition => HttpStatusCode.BadRequest,
        StatusCode.DeadlineExceeded => HttpStatusCode.GatewayTimeout,
        StatusCode.NotFound => HttpStatusCode.NotFound,
        StatusCode.AlreadyExists or StatusCode.Aborted => HttpStatusCode.Conflict,
        StatusCode.PermissionDenied => HttpStatusCode.Forbidden,
        StatusCode.Unauthenticated => HttpStatusCode.Unauthorized,
        StatusCode.ResourceExhausted => HttpStatusCode.TooManyRequests,
        StatusCode.Unimplemented => HttpStatusCode.NotImplemented,
        StatusCode.Unavailable => HttpStatusCode.ServiceUnavailable,
        _ => HttpStatusCode.InternalServerError,
    };
}
