// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;
using Raft.Server.Calls.Methods;
using Raft.Serving.Watching;
using Raft.Storage;

namespace Raft.Server.Calls.Wire;

/// <summary>
/// Converts store and node errors to gRPC statuses. The codes and messages are the same as in etcd, because clients depend on them.
/// </summary>
internal static class RpcErrors
{
    public static RpcException Create(StoreError error) => new(new Status((StatusCode)error.Kind, error.Message));

    public static RpcException Create(NodeError error) => new(new Status(
        error.Kind switch
        {
            NodeErrorKind.FailedPrecondition => StatusCode.FailedPrecondition,
            NodeErrorKind.NotFound => StatusCode.NotFound,
            NodeErrorKind.ResourceExhausted => StatusCode.ResourceExhausted,
            NodeErrorKind.DataLoss => StatusCode.DataLoss,
            _ => StatusCode.Unavailable,
        },
        error.Message));

    /// <summary>
    /// The error with which a learner refuses a call. etcd 3.6 changed its code, and a Go client tries another member only after the code
    /// of its own version. For watches and renewals, all versions connect again only after UNAVAILABLE.
    /// </summary>
    public static RpcException NotForLearner(HttpContext context) =>
        Version.TryParse(context.FindClientVersion(), out var version) && version >= new Version(3, 6)
        && context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is not { Method.Type: MethodType.DuplexStreaming }
            ? Create(NodeError.NotForLearner with { Kind = NodeErrorKind.FailedPrecondition })
            : Create(NodeError.NotForLearner);

    /// <summary>The error that an uninitialized member returns to clients.</summary>
    public static RpcException Uninitialized() => new(new Status(
        StatusCode.Unavailable, "raftserver: this member does not belong to a cluster yet; waiting for raft.v1.Bootstrap/Initialize"));

    /// <summary>The error that a removed member returns to clients. The UNAVAILABLE code makes them try their next endpoint.</summary>
    public static RpcException Removed() =>
        new(new Status(StatusCode.Unavailable, "raftserver: this member has been removed from the cluster"));

    public static RpcException Fenced() =>
        new(new Status(StatusCode.Unavailable, "raftserver: this member belongs to a cluster that a recovery has replaced"));

    /// <summary>It is not "no leader", after which etcd's client would end a watch for good.</summary>
    public static RpcException NotCaughtUp() => new(new Status(
        StatusCode.Unavailable, "raftserver: this member has not caught up with its cluster since its start; use another member"));

    /// <summary>
    /// Applications should try another member. An administrator must see the message, and etcdctl would repeat a snapshot forever after
    /// UNAVAILABLE.
    /// </summary>
    public static RpcException CannotCheckPermissions(MethodPolicy policy) => new(new Status(
        policy.Kind == MethodKind.Administration ? StatusCode.FailedPrecondition : StatusCode.Unavailable,
        "raftserver: this member cannot check permissions, because entries that it has not applied may change users, roles or "
        + "authentication; use another member, or free its volume if that is full. If the cluster cannot recover, stop the member and "
        + "use 'raft-server snapshot salvage'"));

    /// <summary>After UNAVAILABLE, etcd's client logs in again and resumes its watches. It would end them after UNAUTHENTICATED.</summary>
    public static RpcException LogInAgain() => new(new Status(
        StatusCode.Unavailable, "raftserver: authentication has been enabled, or the password has changed; log in again"));

    /// <summary>The error of a list whose member has been restarted with another store.</summary>
    public static RpcException StoreClosed() => new(new Status(StatusCode.Unavailable, "raftserver: this member has closed its store"));

    public static RpcException Canceled() => new(new Status(StatusCode.Cancelled, "raftserver: the client has canceled the call"));

    /// <exception cref="RpcException">The store returned an error.</exception>
    public static void ThrowIfError(StoreError? error)
    {
        if (error is not null)
        {
            throw Create(error);
        }
    }

    /// <summary>Returns the status for a rejected request, or null for other exceptions.</summary>
    public static RpcException? FromRejection(Exception error, HttpContext context) => error switch
    {
        RequestRejectedException rejection when rejection.Error == NodeError.Abandoned => new(CallDeadline.Exceeded),
        RequestRejectedException rejection when rejection.Error == NodeError.NotForLearner => NotForLearner(context),
        RequestRejectedException rejection => Create(rejection.Error),
        CommandRejectedException rejection => Create(rejection.Error),
        WatchOverloadException => new(new Status(StatusCode.Unavailable, error.Message)),
        _ => DataDamage.IsReportedBy(error) ? Create(NodeError.Damaged) : null,
    };
}
