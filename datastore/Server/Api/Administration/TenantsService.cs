// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue.Standby;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;

namespace Raft.Server.Api.Administration;

/// <summary>Implements raft.v1.Tenants.</summary>
internal sealed class TenantsService(
    MemberHost host, CallerAuthenticator callers, ReadScheduler reads, ResponseBudget responses, LoadTable load, Proposer proposer,
    CallerAccounts accounts)
    : Tenants.TenantsBase
{
    public override async Task<UsageResponse> Usage(UsageRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var identity = await callers.AuthenticateAsync(member, context);
        var result = await reads.RunAsync(context.GetHttpContext(), member.Store, (store, observer) =>
        {
            using var view = store.OpenView();
            return view.Usage(request, identity, observer);
        });
        RpcErrors.ThrowIfError(result.Error);
        await responses.ReserveForReadAsync(context.GetHttpContext(), result.Response!.CalculateSize());
        result.Response.Header = member.CompleteHeader(result.Response.Header);
        return result.Response;
    }

    public override Task<LoadResponse> Load(LoadRequest request, ServerCallContext context) => Task.FromResult(
        new LoadResponse { Header = host.Require().CompleteHeader(null), Rows = { load.Read() }, Holdings = { accounts.Read() } });

    public override async Task<SetQuotaResponse> SetQuota(SetQuotaRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var quota = request.Quota ?? throw new RpcException(new(StatusCode.InvalidArgument, "raftserver: the request has no quota"));
        RefuseIfFrozen(member);
        await proposer.ProposeAsync<IMessage>(member, new() { SetQuota = quota }, context);
        RefuseIfFrozen(member); // the freeze may precede the quota in the log
        return new() { Header = member.CompleteHeader(null) };
    }

    public override Task<ListQuotasResponse> ListQuotas(ListQuotasRequest request, ServerCallContext context)
    {
        var member = host.Require();
        using var view = member.Store.OpenView();
        var header = new Protocol.Etcd.ResponseHeader { Revision = view.Revision };
        return Task.FromResult(new ListQuotasResponse { Header = member.CompleteHeader(header), Quotas = { view.Quotas() } });
    }

    /// <summary>A promotion or a restore in place copies the quotas right after the freeze, and would lose a later change.</summary>
    private static void RefuseIfFrozen(RunningMember member)
    {
        var state = member.Store.Standby;
        RpcErrors.ThrowIfError(state.IsFrozen ? StandbyErrors.ForClients(state) : null);
    }
}
