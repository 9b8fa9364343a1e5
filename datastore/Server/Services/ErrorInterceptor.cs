// SPDX-License-Identifier: Apache-2.0

using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Raft.Server.Lifecycle;
using Raft.Server.Metrics;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>
/// Checks whether this member can serve a call, and converts exceptions to gRPC statuses. The KV service does not use this interceptor and
/// performs both steps itself.
/// </summary>
internal sealed class ErrorInterceptor(MemberHost host, ErrorConverter errors) : Interceptor
{
    /// <summary>
    /// The methods that a learner serves: those that etcd allows on learners, plus the health, bootstrap and member status services.
    /// </summary>
    private static readonly string[] ServedByLearners =
    [
        "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Snapshot", "/grpc.health.v1.Health/", "/raft.v1.Bootstrap/",
        "/raft.v1.MemberStatus/",
    ];

    public static void Use(GrpcServiceOptions service) => service.Interceptors.Add<ErrorInterceptor>();

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        Check(context);
        return errors.ConvertAsync(continuation(request, context), context);
    }

    public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        Check(context);
        return errors.ConvertAsync(continuation(new CheckedRequestStream<TRequest>(requestStream), context), context);
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(request, responseStream.Counted(context), context));

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(
            new CheckedRequestStream<TRequest>(requestStream).Counted(context), responseStream.Counted(context), context));

    private void Check(ServerCallContext context)
    {
        SessionMetadata.Check(context.GetHttpContext());
        if (host.Running is not { } member)
        {
            return;
        }

        if (member.Node.Status.IsLearner
            && !Array.Exists(ServedByLearners, method => context.Method.StartsWith(method, StringComparison.OrdinalIgnoreCase)))
        {
            throw RpcErrors.NotForLearner(context.GetHttpContext());
        }

        member.CheckRequiredLeader(context.GetHttpContext());
    }

    private async Task RunAsync(ServerCallContext context, Func<Task> call)
    {
        Check(context);
        try
        {
            await call();
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }
}
