// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Calls;

/// <summary>Turns the member's state into the errors and the end of a call.</summary>
internal static class MemberForCalls
{
    /// <summary>Returns the running member.</summary>
    /// <exception cref="Grpc.Core.RpcException">The member is uninitialized, removed or fenced.</exception>
    public static RunningMember Require(this MemberHost host) => host.Running ?? throw (host switch
    {
        { IsRemoved: true } => RpcErrors.Removed(),
        { IsFenced: true } => RpcErrors.Fenced(),
        { Identity: null } => RpcErrors.Uninitialized(),
        _ => RpcErrors.Create(NodeError.Stopped),
    });

    /// <summary>Returns the signal that ends a call of a method.</summary>
    public static CancellationToken GetStop(this MemberHost host, MethodPolicy method) =>
        method.Has(MethodTraits.EndsAtStop) ? host.Stopping : host.Stopped;
}
