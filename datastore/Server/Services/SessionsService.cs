// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>
/// Implements raft.v1.Sessions, which manages client sessions. Within a session, a retried request takes effect only once (see
/// <c>docs/reference/client-sessions.md</c>).
/// </summary>
internal sealed class SessionsService(MemberHost host, CallerAuthenticator callers, WriteGate writes) : Sessions.SessionsBase
{
    public override async Task<OpenSessionResponse> Open(OpenSessionRequest request, ServerCallContext context)
    {
        var (member, response) = await ProposeAsync<OpenSessionResponse>(new Command { OpenSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<KeepAliveSessionResponse> KeepAlive(KeepAliveSessionRequest request, ServerCallContext context)
    {
        var (member, response) = await ProposeAsync<KeepAliveSessionResponse>(new Command { KeepAliveSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<CloseSessionResponse> Close(CloseSessionRequest request, ServerCallContext context)
    {
        var (member, response) = await ProposeAsync<CloseSessionResponse>(new Command { CloseSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    private async Task<(RunningMember Member, TResponse Response)> ProposeAsync<TResponse>(Command command, ServerCallContext context)
        where TResponse : class, IMessage
    {
        var member = host.Require();
        command.Identity = await callers.AuthenticateAsync(member, context);
        var result = await writes.ProposeAsync(member.Node, command, context.GetHttpContext());
        RpcErrors.ThrowIfError(result.Error);
        return (member, (TResponse)result.Response!);
    }
}
