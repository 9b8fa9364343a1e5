// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Grpc.Core;

namespace Raft.Client;

/// <summary>The meaning of a member's errors. etcd's API gives many of them the same code, so only their texts differ.</summary>
public static class CallErrors
{
    private static readonly string[] MemberProblems =
        ["context deadline exceeded", "context canceled", "request timed out", "raft proposal dropped", "not a primary lessor", "stopped"];

    /// <summary>Whether a later attempt can succeed. A write may have taken effect all the same.</summary>
    public static bool IsTemporary(this RpcException error) => error.IsMemberDown() || error.IsBusy() || error.IsLoggedOut();

    /// <summary>Whether another member may serve the request.</summary>
    public static bool IsMemberDown(this RpcException error) => error.StatusCode switch
    {
        StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal or StatusCode.DataLoss => true,
        // A member that stops cancels its calls, which differs from a cancellation by the caller only in its text.
        StatusCode.Cancelled => error.Says("context canceled") || error.Says("etcdserver:"),
        // etcd has no code for some of its own timeouts.
        StatusCode.Unknown => MemberProblems.Any(error.Says),
        // A learner has used this code since etcd 3.6, and a former leader uses it for leases.
        StatusCode.FailedPrecondition => error.Says("rpc not supported for learner") || error.Says("etcdserver: not leader"),
        _ => false,
    };

    /// <summary>Whether nothing has come back, so that the member may be running behind a broken network.</summary>
    public static bool IsSilence(this RpcException error) =>
        error.StatusCode == StatusCode.DeadlineExceeded || error.Status.DebugException?.GetBaseException() is TimeoutException
            or OperationCanceledException or SocketException
        {
            SocketErrorCode: not (SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.Shutdown),
        };

    /// <summary>Whether the caller has no valid login, or lacks a permission.</summary>
    public static bool IsDenied(this RpcException error) =>
        error.StatusCode is StatusCode.PermissionDenied or StatusCode.Unauthenticated
        || error.Says("authentication failed") || error.Says("etcdserver: user name is empty");

    /// <summary>Whether the member has refused the request because of other requests.</summary>
    public static bool IsBusy(this RpcException error) =>
        error.StatusCode == StatusCode.ResourceExhausted && (error.Says("too many requests") || error.Says("retry later"));

    /// <summary>Whether the request had no effect, and needs a new login.</summary>
    public static bool IsLoggedOut(this RpcException error) =>
        error.Says("etcdserver: invalid auth token") || error.Says("etcdserver: revision of auth store is old");

    public static bool IsAuthenticationOff(this RpcException error) => error.Says("etcdserver: authentication is not enabled");

    public static bool IsCompacted(this RpcException error) => error.StatusCode == StatusCode.OutOfRange && error.Says("compacted");

    /// <summary>Whether a write would succeed in smaller parts.</summary>
    public static bool IsTooLarge(this RpcException error) =>
        error.StatusCode == StatusCode.ResourceExhausted && error.Says("smaller ranges");

    /// <summary>Whether a response exceeds <see cref="MemberChannel.ResponseBytesMax"/>.</summary>
    public static bool IsResponseTooLarge(this RpcException error) =>
        error.StatusCode == StatusCode.ResourceExhausted && error.Says("Received message exceeds");

    /// <summary>Whether the store, a quota or the volumes are full.</summary>
    public static bool IsNoSpace(this RpcException error) => error.Says("database space exceeded");

    public static bool IsLeaseMissing(this RpcException error) => error.Says("etcdserver: requested lease not found");

    /// <summary>Whether the user or the role that a request adds exists already.</summary>
    public static bool IsNameTaken(this RpcException error) => error.Says(" name already exists");

    /// <summary>Returns why a connection has failed, or null if the member has answered.</summary>
    /// <remarks>gRPC's own text lists a chain of exception types. Only the innermost cause helps a user.</remarks>
    public static string? DescribeConnection(this RpcException error) => error.Status.DebugException?.GetBaseException() switch
    {
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "the member does not listen yet, or has stopped",
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData } =>
            "the lookup of its host name has failed",
        HttpIOException or ObjectDisposedException or SocketException { SocketErrorCode: SocketError.ConnectionReset } =>
            "the member has closed the connection",
        OperationCanceledException or TimeoutException or SocketException { SocketErrorCode: SocketError.TimedOut } =>
            "the member has not responded in time",
        var cause => cause?.Message.TrimEnd('.'),
    };

    private static bool Says(this RpcException error, string text) => error.Status.Detail.Contains(text, StringComparison.Ordinal);
}
