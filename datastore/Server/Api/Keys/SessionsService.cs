// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Lifecycle;

namespace Raft.Server.Api.Keys;

/// <summary>
/// Implements raft.v1.Sessions, which manages client sessions. Within a session, a retried request takes effect only once (see
/// <c>docs/reference/client-sessions.md</c>).
/// </summary>
internal sealed class SessionsService(MemberHost host, Proposer proposer) : Sessions.SessionsBase
{
    public override async Task<OpenSessionResponse> Open(OpenSessionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await proposer.ProposeAsync<OpenSessionResponse>(member, new() { OpenSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<KeepAliveSessionResponse> KeepAlive(KeepAliveSessionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await proposer.ProposeAsync<KeepAliveSessionResponse>(member, new() { KeepAliveSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<CloseSessionResponse> Close(CloseSessionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await proposer.ProposeAsync<CloseSessionResponse>(member, new() { CloseSession = request }, context);
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }
}
