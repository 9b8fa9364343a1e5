// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Monitoring.Metrics;
using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Api.Watching;

/// <summary>Implements etcdserverpb.Watch.</summary>
internal sealed class WatchService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, WatchScheduler scheduler, LoadTable load, CallerAccounts accounts,
    LimitTable limits, ServerMetrics metrics, CallAudit audit)
    : WatchMethods.WatchBase
{
    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchFrame> responseStream, ServerCallContext context)
    {
        var member = host.Require();
        var stopping = host.Stopping;
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, host.Stopped);
        using var leaderless = LeaderMonitor.Start(member, context, options, interrupted);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(interrupted.Token, stopping);
        Call.Of(context).Deadline.CancelAtEnd(ended);
        try
        {
            using var accounting = new WatchAccounting(load, accounts, limits.WatchesPerStream, Call.Of(context).Caller);
            var writer = new WatchWriter(responseStream, context, scheduler, accounts, limits, interrupted.Token);
            await using var session = new WatchSession(
                member, options, requestStream, writer, scheduler,
                new WatchAccess(member, callers, scheduler, audit, context.GetHttpContext()), accounting, metrics.WatchSends);
            await session.RunAsync(ended.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && !DataDamage.IsReportedBy(error))
        {
            leaderless?.ThrowIfEnded();
            if (stopping.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }

            if (ended.IsCancellationRequested && !interrupted.IsCancellationRequested)
            {
                throw new RpcException(CallDeadline.Exceeded);
            }
        }
        catch (InvalidOperationException) when (context.Deadline <= DateTime.UtcNow)
        {
            // At the deadline of a JSON call, gRPC completes the response before it cancels the call, and WatchWriter bypasses its lock.
        }
    }
}
