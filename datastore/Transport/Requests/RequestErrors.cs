// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;
using Origin = Raft.Protocol.V1.RequestError.Types.Origin;

namespace Raft.Transport.Requests;

/// <summary>
/// Converts request exceptions to and from their wire format, so that a client receives the same error from a follower as from the leader.
/// </summary>
internal static class RequestErrors
{
    /// <summary>Converts an exception to its wire format.</summary>
    public static RequestError ToWire(Exception exception) => exception switch
    {
        CommandRejectedException { Error: var error } =>
            Create(error.Kind.ToString(), error.Message, Origin.StateMachine, isDefinite: false),
        RequestRejectedException { Error: var error, IsDefiniteError: var isDefinite } =>
            Create(error.Kind.ToString(), error.Message, Origin.Node, isDefinite),
        RpcException { Status: var status } => new() { Code = (uint)status.StatusCode, Message = status.Detail },
        _ => new() { Code = (uint)StatusCode.Unknown, Message = exception.Message },
    };

    /// <summary>Recreates the exception on the follower.</summary>
    public static Exception FromWire(RequestError error, string url)
    {
        var code = ((StatusCode)error.Code).ToString();
        if (error.Origin == Origin.StateMachine && Enum.TryParse<StoreErrorKind>(code, out var storeKind))
        {
            return new CommandRejectedException(new(storeKind, error.Message));
        }

        // NotLeader falls through to a ForwardingException, so that the node retries the request with the new leader.
        if (error.Origin == Origin.Node && error.Message != NodeError.NotLeader.Message
            && Enum.TryParse<NodeErrorKind>(code, out var nodeKind))
        {
            return new RequestRejectedException(new(nodeKind, error.Message), error.IsDefinite);
        }

        return new ForwardingException(error.IsDefinite, $"{url}: {error.Message} ({code})");
    }

    /// <param name="kind">The error kind, which must be the name of a gRPC status code.</param>
    /// <param name="message">The message for the client.</param>
    /// <param name="origin">The component that rejected the request.</param>
    /// <param name="isDefinite">Whether the request has not been executed and never will be.</param>
    private static RequestError Create(string kind, string message, Origin origin, bool isDefinite) =>
        new() { Code = (uint)Enum.Parse<StatusCode>(kind), Message = message, Origin = origin, IsDefinite = isDefinite };
}
