// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Migration. The state machine checks the caller's permissions.</summary>
internal sealed class MigrationService(MemberHost host, CallerAuthenticator callers) : Migration.MigrationBase
{
    public override async Task<CompactionResponse> RaiseRevision(RaiseRevisionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var identity = await callers.AuthenticateAsync(member, context);
        var result = await member.Node.ProposeAsync(new Command { RaiseRevision = request, Identity = identity });
        RpcErrors.ThrowIfError(result.Error);
        return member.CompleteHeader((CompactionResponse)result.Response!);
    }
}
