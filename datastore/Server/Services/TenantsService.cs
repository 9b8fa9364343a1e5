// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Accounting;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Tenants.</summary>
internal sealed class TenantsService(
    MemberHost host, CallerAuthenticator callers, ReadScheduler reads, ResponseBudget responses, LoadTable load, WriteGate writes,
    CallerAccounts accounts)
    : Tenants.TenantsBase
{
    public override async Task<UsageResponse> Usage(UsageRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(CallDeadline.Of(context));
        var identity = await callers.AuthenticateAsync(member, context);
        var result = await reads.RunAsync(context.GetHttpContext(), member.Node.Store, (store, observer) =>
        {
            using var view = store.OpenView();
            return view.Usage(request, identity, observer);
        });
        RpcErrors.ThrowIfError(result.Error);
        await responses.ReserveAsync(context.GetHttpContext(), result.Response!.CalculateSize(), isWrite: false);
        result.Response.Header = member.CompleteHeader(result.Response.Header);
        return result.Response;
    }

    public override async Task<LoadResponse> Load(LoadRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await callers.RequireRootAsync(member, context);
        return new() { Header = member.CompleteHeader(null), Rows = { load.Read() }, Holdings = { accounts.Read() } };
    }

    public override async Task<SetQuotaResponse> SetQuota(SetQuotaRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await callers.RequireRootAsync(member, context);
        var quota = request.Quota ?? throw new RpcException(new(StatusCode.InvalidArgument, "raftserver: the request has no quota"));
        var command = new Command { SetQuota = quota, Identity = await callers.AuthenticateAsync(member, context) };
        RpcErrors.ThrowIfError((await writes.ProposeAsync(member.Node, command, context.GetHttpContext())).Error);
        return new() { Header = member.CompleteHeader(null) };
    }

    public override async Task<ListQuotasResponse> ListQuotas(ListQuotasRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(CallDeadline.Of(context));
        await callers.RequireRootAsync(member, context);
        using var view = member.Node.Store.OpenView();
        var header = new Protocol.Etcd.ResponseHeader { Revision = view.Revision };
        return new() { Header = member.CompleteHeader(header), Quotas = { view.Quotas() } };
    }
}
