// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Calls.Pipeline;

/// <summary>Proposes commands on behalf of callers. The state machine checks their permissions.</summary>
internal sealed class Proposer(CallerAuthenticator callers, WriteGate writes)
{
    /// <summary>Returns the state machine's response. Its header has only the revision.</summary>
    /// <typeparam name="TResponse">Use <see cref="IMessage"/> for a command whose response the leader does not forward.</typeparam>
    /// <exception cref="RpcException">The command was rejected.</exception>
    public async Task<TResponse> ProposeAsync<TResponse>(RunningMember member, Command command, ServerCallContext context)
        where TResponse : class, IMessage
    {
        command.Identity = await callers.AuthenticateAsync(member, context);
        var result = await writes.ProposeAsync(member.Node, command, context.GetHttpContext());
        RpcErrors.ThrowIfError(result.Error);
        return (TResponse)result.Response!;
    }
}
