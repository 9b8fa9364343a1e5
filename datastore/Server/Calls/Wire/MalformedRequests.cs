// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;

namespace Raft.Server.Calls.Wire;

/// <summary>
/// The statuses for requests that cannot be decoded. The codes match other gRPC implementations, whereas gRPC for ASP.NET Core would report
/// such requests as handler failures.
/// </summary>
/// <remarks>Tested by <c>MalformedRequestTests</c>.</remarks>
internal static class MalformedRequests
{
    public static readonly Status Undecodable = new(StatusCode.Internal, "raftserver: the request body could not be decoded");

    /// <summary>The status for a message whose compression flag is neither 0 nor 1.</summary>
    public static readonly Status UnknownFlag = new(StatusCode.Internal, "raftserver: the request has an invalid compression flag");

    public static readonly Status TooLarge = new(
        StatusCode.ResourceExhausted, "raftserver: the request exceeds the maximum size of a gRPC message");

    /// <summary>
    /// The message that gRPC for ASP.NET Core returns for an unhandled exception. The services convert all of their exceptions (see
    /// <c>ErrorConverter</c>), so on a unary call this message means that the request was malformed.
    /// </summary>
    private const string HandlerFailed = "Exception was thrown by handler.";

    private const string UnknownCode = "2";

    /// <summary>Corrects the status of a call that failed because its request could not be decoded.</summary>
    public static void CorrectStatus(HttpContext context)
    {
        if (!context.Response.HasStarted && context.Response.Headers is { GrpcStatus: [UnknownCode], GrpcMessage: [HandlerFailed] })
        {
            EarlyRejection.Respond(context, Undecodable);
        }
    }

    /// <summary>
    /// Returns the status for an exception thrown while reading a request stream, or null if the cause was not a malformed request.
    /// </summary>
    public static Status? GetStatus(Exception error) => error switch
    {
        InvalidProtocolBufferException => Undecodable,
        InvalidDataException => UnknownFlag,

        // The message exceeds 2 GiB. Match on the text, because gRPC also throws IOException for broken connections.
        IOException when error.Message.StartsWith("Message too large", StringComparison.Ordinal) => TooLarge,
        _ => null,
    };
}

/// <summary>Wraps a request stream and reports malformed requests as gRPC errors.</summary>
internal sealed class CheckedRequestStream<T>(IAsyncStreamReader<T> requests) : IAsyncStreamReader<T>
{
    public T Current => requests.Current;

    public Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        var next = requests.MoveNext(cancellationToken);
        return next.IsCompletedSuccessfully ? next : AwaitAsync(next);
    }

    private static async Task<bool> AwaitAsync(Task<bool> next)
    {
        try
        {
            return await next;
        }
        catch (Exception error) when (MalformedRequests.GetStatus(error) is { } status)
        {
            throw new RpcException(status);
        }
    }
}
