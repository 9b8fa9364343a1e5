// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Requests;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Dispatch;

/// <summary>
/// Holds calls back until the member has caught up after its start, so that no client gets data or permissions from before that start. A
/// member that cannot catch up admits what its recovery needs.
/// </summary>
internal sealed class StartGate(MemberHost host, ServerOptions options, TimeProvider time)
{
    /// <summary>Waits until the member may serve a call whose method has <see cref="MethodPolicy.AwaitsStart"/>.</summary>
    /// <exception cref="RpcException">The call was refused, and has had no effect.</exception>
    public async ValueTask PassAsync(RunningMember member, Call call)
    {
        var stopping = host.Stopping;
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

    private static async ValueTask<StartState> WaitUntilAdmittedAsync(RunningMember member, Call call, CancellationToken cancellation)
    {
        while (true)
        {
            var state = member.Start.State;
            if (state.MayHaveOutdatedAccess)
                throw RpcErrors.CannotCheckPermissions(call.Policy);
            if (Admits(state.Phase, call))
                return state;

            // This member will never catch up, so the client should turn to another one at once.
            if (member.Node.Status.IsHalted)
                throw RpcErrors.Create(NodeError.Damaged);
            await member.Start.WaitForChangeAsync(state, cancellation);
        }
    }

    private static bool Admits(StartPhase phase, Call call) => phase switch
    {
        StartPhase.CaughtUp => true,
        StartPhase.Survivor => IsForSurvivor(call),

        // Repairs need many methods, such as compactions and membership changes. A watch or a lock would outlast the repair.
        StartPhase.Stuck => IsForSurvivor(call) || !call.Policy.Has(MethodTraits.Lasting),
        _ => false,
    };

    private static bool IsForSurvivor(Call call) => call.Policy.Has(MethodTraits.OnSurvivor) && call.Request switch
    {
        RangeRequest range => range.Serializable,
        TxnRequest txn => RequestShape.IsSerializable(txn),
        _ => true,
    };
}
