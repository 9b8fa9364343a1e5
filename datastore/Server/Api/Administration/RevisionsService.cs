// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;

namespace Raft.Server.Api.Administration;

/// <summary>Implements raft.v1.Revisions.</summary>
internal sealed class RevisionsService(MemberHost host, CallerAuthenticator callers, ReadScheduler reads, TimeProvider time)
    : Revisions.RevisionsBase
{
    public override async Task<ListChangesResponse> ListChanges(ListChangesRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var identity = await callers.AuthenticateAsync(member, context);
        var result = await reads.RunAsync(context.GetHttpContext(), member.Store, (store, observer) =>
        {
            using var view = store.OpenView();
            return view.ListChanges(request, identity, observer, time.GetUtcNow().ToUnixTimeMilliseconds());
        });
        RpcErrors.ThrowIfError(result.Error);
        result.Response!.Header = member.CompleteHeader(result.Response.Header);
        return result.Response;
    }

    public override async Task<LocateResponse> Locate(LocateRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await reads.RunAsync(context.GetHttpContext(), member.Store, (store, observer) =>
        {
            using var view = store.OpenView();
            return view.Locate(request, observer, time.GetUtcNow().ToUnixTimeMilliseconds());
        });
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }
}
