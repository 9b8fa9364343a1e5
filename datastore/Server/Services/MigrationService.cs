// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Migration. The state machine checks the caller's permissions.</summary>
internal sealed class MigrationService(MemberHost host, CallerAuthenticator callers, WriteGate writes) : Migration.MigrationBase
{
    public override async Task<CompactionResponse> RaiseRevision(RaiseRevisionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var command = new Command { RaiseRevision = request, Identity = await callers.AuthenticateAsync(member, context) };
        var result = await writes.ProposeAsync(member.Node, command, context.GetHttpContext());
        RpcErrors.ThrowIfError(result.Error);
        return member.CompleteHeader((CompactionResponse)result.Response!);
    }
}
