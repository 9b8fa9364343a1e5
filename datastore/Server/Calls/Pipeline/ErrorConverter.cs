// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Serving.Watching;

namespace Raft.Server.Calls.Pipeline;

/// <summary>Converts exceptions thrown by a call to gRPC statuses, and logs those that indicate a bug.</summary>
internal sealed class ErrorConverter(MemberHost host, LimitTable limits, ILogger<ErrorConverter> logger)
{
    /// <param name="error">Any exception except an <see cref="RpcException"/>.</param>
    public RpcException Convert(Exception error, ServerCallContext context) =>
        Convert(error, context.GetHttpContext(), context.Method, context.CancellationToken.IsCancellationRequested);

    /// <inheritdoc cref="Convert(Exception, ServerCallContext)"/>
    public RpcException Convert(Exception error, HttpContext context) =>
        Convert(error, context, context.Request.Path.Value!, isCanceled: false);

    /// <summary>Runs a request, and converts only its rejections.</summary>
    public async Task<T> RunAsync<T>(ServerCallContext context, Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (Exception error) when (FromRejection(error, context.GetHttpContext()) is { } status)
        {
            throw status;
        }
    }

    /// <summary>At a deadline, gRPC completes the response before it cancels the call, so a write in between fails in odd ways.</summary>
    private static bool HasLeft(HttpContext context) => context.RequestAborted.IsCancellationRequested || Call.Of(context).Deadline.HasLeft;

    /// <summary>The node and the watch hub enforce their own limits, so their refusals are reported here.</summary>
    private RpcException? FromRejection(Exception error, HttpContext context)
    {
        var limit = error switch
        {
            RequestRejectedException { Error: var cause } when cause == NodeError.TooManyPendingRequests => limits.PendingRequests,
            RequestRejectedException { Error: var cause } when cause == NodeError.TooManyPendingBytes => limits.PendingRequestMemory,
            RequestRejectedException { Error.IsOverload: true } => limits.LeaderBacklog,
            WatchOverloadException => limits.UnsentEvents,
            _ => null,
        };
        limit?.Refuse(Call.Of(context).Caller);
        return RpcErrors.FromRejection(error, context);
    }

    private RpcException Convert(Exception error, HttpContext context, string method, bool isCanceled)
    {
        // Some clients resend after Unavailable, and even after Unknown. The next member would then apply the write a second time.
        if (error is RequestRejectedException { IsDefiniteError: false, Error: { Kind: NodeErrorKind.Unavailable } cause }
            && host.IsLosingClients)
        {
            return new RpcException(
                new Status(StatusCode.DataLoss, $"{cause.Message}; the write may have taken effect on the other members"));
        }

        if (FromRejection(error, context) is { } rejection)
        {
            return rejection;
        }

        if (isCanceled || HasLeft(context))
        {
            return RpcErrors.Canceled();
        }

        logger.CallFailed(method, error);
        if (error is NoSpaceException)
        {
            return new RpcException(new Status(StatusCode.ResourceExhausted, $"raftserver: {error.Message}"));
        }

        return new RpcException(
            new Status(StatusCode.Internal, $"raftserver: {method} failed unexpectedly; see the member's log for details"));
    }
}
