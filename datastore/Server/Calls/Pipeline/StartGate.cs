// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Lifecycle.Starting;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Pipeline;

/// <summary>
/// Holds calls back until the member has caught up after its start, so that no client gets data or permissions from before that start. A
/// member that is stuck admits what its repair needs.
/// </summary>
internal sealed class StartGate(MemberHost host, ServerOptions options, TimeProvider time)
{
    /// <summary>
    /// Middleware that lets a call wait before its request is decoded. The limit on memory counts only the encoded request, which can be a
    /// hundred times smaller.
    /// </summary>
    public Task AdmitAsync(HttpContext context, RequestDelegate next) =>
        host.Running is { Start.HasCaughtUp: false } ? AdmitWhileStartingAsync(context, next) : next(context);

    /// <summary>Waits until the running member, if any, may serve the call.</summary>
    /// <exception cref="RpcException">The call was refused, and has had no effect.</exception>
    public ValueTask PassAsync(HttpContext context) =>
        host.Running is { Start.HasCaughtUp: false } member && Call.Of(context).Policy.AwaitsStart ? PassAsync(member, context) : default;

    /// <summary>Waits until a starting member may serve a call whose method has <see cref="MethodPolicy.AwaitsStart"/>.</summary>
    /// <exception cref="RpcException">The call was refused, and has had no effect.</exception>
    public async ValueTask PassAsync(RunningMember member, HttpContext context)
    {
        var call = Call.Of(context);
        if (context.RequiresLeader() && member.Health.LacksLeader)
            throw RpcErrors.Create(NodeError.NoLeader);

        var stopping = host.GetStop(call.Policy);
        using var timeout = new CancellationTokenSource(MemberConfiguration.GetRequestTimeout(options), time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            await call.Deadline.WaitAsync(cancellation => WaitUntilAdmittedAsync(member, call, cancellation), ended.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw RpcErrors.Create(NodeError.Stopped);
        }
        catch (OperationCanceledException)
        {
            throw timeout.IsCancellationRequested ? RpcErrors.NotCaughtUp() : RpcErrors.Canceled();
        }
    }

    private async Task AdmitWhileStartingAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await PassAsync(context);
        }
        catch (RpcException refusal)
        {
            EarlyRejection.Respond(context, refusal.Status);
            return;
        }

        await next(context);
    }

    private static async ValueTask<StartPhase> WaitUntilAdmittedAsync(RunningMember member, Call call, CancellationToken cancellation)
    {
        while (true)
        {
            var phase = member.Start.Phase;
            if (Admits(phase, call.Policy))
                return phase;
            if (phase is StartPhase.StuckAlone or StartPhase.StuckWithOutdatedAccess)
                throw RpcErrors.CannotCheckPermissions(call.Policy);

            // This member will never catch up, so the client should turn to another one at once.
            if (member.Node.Status.IsHalted)
                throw RpcErrors.Create(NodeError.Damaged);
            await member.Start.WaitForChangeAsync(phase, cancellation);
        }
    }

    private static bool Admits(StartPhase phase, MethodPolicy method) => phase switch
    {
        StartPhase.CaughtUp => true,

        // Repairs need many methods, such as compactions, snapshots and membership changes. A watch or a lock would outlast the repair.
        StartPhase.Stuck => method.Kind == MethodKind.Administration || !method.Has(MethodTraits.Lasting),
        StartPhase.StuckAlone => method.Has(MethodTraits.FreesSpace),
        _ => false,
    };
}
