// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Keys;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Settings;

namespace Raft.Server.Api.Coordination;

/// <summary>Runs lock and election calls, which can block while waiting for other clients.</summary>
internal sealed class CoordinationCalls(
    MemberHost host, KvService kv, Lease.LeaseBase leases, WatchScheduler watches, CallerAuthenticator callers, ServerOptions options,
    CallAudit audit, ErrorConverter errors)
{
    /// <summary>Runs a call until it completes or this member stops.</summary>
    /// <exception cref="RpcException">The request was rejected, or this member is shutting down.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public Task<T> RunAsync<T>(ServerCallContext context, Func<CoordinationCall, Task<T>> body) => errors.RunAsync(context, async () =>
    {
        var member = host.Require();
        using var stop = new DeferredStop(host.Stopping);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stop.Token);
        using var leaderless = LeaderMonitor.Start(member, context, options, ended);
        var call = new CoordinationCall(member, kv, leases, watches, callers, audit, errors, context, ended.Token);
        try
        {
            return await body(call);
        }
        catch (RpcException refusal) when (call.IsRefusalInQueue(refusal))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, refusal.Status.Detail));
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            leaderless?.ThrowIfEnded();
            throw RpcErrors.Create(NodeError.Stopped);
        }
    });
}
