// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Server.Rpc;
using Raft.Server.Services;
using Raft.Storage;

namespace Raft.Server.Watching;

/// <summary>Implements etcdserverpb.Watch.</summary>
internal sealed class WatchService(MemberHost host, ServerOptions options, CallerAuthenticator callers, WatchScheduler scheduler)
    : WatchMethods.WatchBase
{
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchFrame> responseStream, ServerCallContext context)
    {
        var member = host.Require();
        var stopping = host.Stopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        using var leaderless = LeaderMonitor.Start(member, context, options, ended);
        var user = new DeclaredUser(member.Node.Store);
        try
        {
            await using var session = new WatchSession(
                member, options, requestStream, new WatchWriter(responseStream, context, scheduler), scheduler,
                request => GetRejectionAsync(member, context, request, user), user);
            await session.RunAsync(ended.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && !DataDamage.IsReportedBy(error))
        {
            leaderless?.ThrowIfEnded();
            if (stopping.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }
        }
    }

    /// <summary>
    /// Returns the reason for rejecting a watcher, formatted as in etcd, or null if the watcher is allowed. Permissions are checked only
    /// when the watcher is created.
    /// </summary>
    private async ValueTask<string?> GetRejectionAsync(
        RunningMember member, ServerCallContext context, WatchCreateRequest request, DeclaredUser user)
    {
        if (!member.Node.Store.Auth.IsEnabled)
        {
            return null;
        }

        try
        {
            var identity = await callers.AuthenticateAsync(member, context);

            // An empty key means the smallest possible key, as in etcd.
            var key = request.Key.IsEmpty ? ByteString.CopyFrom(0) : request.Key;
            using var view = member.Node.Store.OpenView();
            RpcErrors.ThrowIfError(view.Auth.CheckRead(identity, key, request.RangeEnd));
            user.Set(view.Auth.FindUser(identity?.User ?? ""));
            return null;
        }
        catch (RpcException rejection)
        {
            return $"rpc error: code = {rejection.StatusCode} desc = {rejection.Status.Detail}";
        }
    }
}
