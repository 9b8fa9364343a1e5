// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Requests;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Migration. The state machine checks the caller's permissions.</summary>
internal sealed class MigrationService(MemberHost host, Proposer proposer) : Protocol.V1.Migration.MigrationBase
{
    public override async Task<CompactionResponse> RaiseRevision(RaiseRevisionRequest request, ServerCallContext context)
    {
        var member = host.Require();
        if (request.ExpectedRevision != 0 && member.Node.ClusterVersion < ClusterVersion.RevisionJumps)
        {
            // Other members may not know the field, so only this one can check it.
            await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
            RpcErrors.ThrowIfError(RevisionRaises.Check(request, member.Node.Store.Revision));
            request.ExpectedRevision = 0;
        }

        return member.CompleteHeader(await proposer.ProposeAsync<CompactionResponse>(member, new() { RaiseRevision = request }, context));
    }
}
