// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Lifecycle;

namespace Raft.Server.Api.Administration;

/// <summary>Implements raft.v1.Migration. The state machine checks the caller's permissions.</summary>
internal sealed class MigrationService(MemberHost host, Proposer proposer) : Protocol.V1.Migration.MigrationBase
{
    public override async Task<CompactionResponse> RaiseRevision(RaiseRevisionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        return member.CompleteHeader(await proposer.ProposeAsync<CompactionResponse>(member, new() { RaiseRevision = request }, context));
    }
}
