// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Grpc.Core;

namespace Raft.Operator.Effects;

/// <summary>Describes a failed request to a member, for the status and for events.</summary>
public static class CallFailure
{
    /// <remarks>For a failed connection, gRPC's own text lists a chain of exception types. Only the innermost cause helps a user.</remarks>
    public static string Describe(Exception error) => error is not RpcException { Status: var status }
        ? error.Message
        : status.DebugException?.GetBaseException() switch
        {
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "the member does not listen yet, or has stopped",
            HttpIOException or SocketException { SocketErrorCode: SocketError.ConnectionReset } => "the member has closed the connection",
            OperationCanceledException or TimeoutException => "the member has not responded in time",
            { } cause => cause.Message.TrimEnd('.'),
            null => $"{status.StatusCode}: {status.Detail}".TrimEnd(':', ' '),
        };
}
