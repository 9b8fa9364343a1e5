// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Api.Administration;

/// <summary>Implements raft.v1.Standby.</summary>
internal sealed class StandbyService(MemberHost host, ServerOptions options, Proposer proposer, TimeProvider time) : Standby.StandbyBase
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public override Task<StandbyStatus> Status(StandbyStatusRequest request, ServerCallContext context) =>
        Task.FromResult(host.Require().DescribeStandby(time));

    public override async Task<StandbyStatus> Change(StandbyChange request, ServerCallContext context)
    {
        var member = host.Require();
        RpcErrors.ThrowIfError(request.ClusterId == member.Identity.ClusterId ? CheckKeySizes(request) : StandbyErrors.OtherCluster);
        if (request.HasForceAtRevision)
            await ForceAsync(member, request, context);
        else
            await proposer.ProposeAsync<IMessage>(member, new() { Standby = request }, context);
        if (request.HasFreeze)
            await WaitUntilRenewalsStopAsync(member, context.CancellationToken);
        return member.DescribeStandby(time);
    }

    public override Task<PasswordHashes> ReadPasswords(ReadPasswordsRequest request, ServerCallContext context)
    {
        var auth = host.Require().Store.Auth;
        var users = auth.Users.Select(name => new PasswordHashes.Types.User { Name = name, Hash = auth.FindUser(name)!.PasswordHash });
        return Task.FromResult(new PasswordHashes { Users = { users } });
    }

    /// <summary>After the promotion, clients could not write such keys.</summary>
    private StoreError? CheckKeySizes(StandbyChange request) =>
        (request.Changes?.Revisions ?? []).SelectMany(static part => part.Changes)
            .Any(change => change.Type == Protocol.Etcd.Event.Types.EventType.Put && change.Kv?.Key.Length > options.MaxKeyBytes)
            ? StoreError.KeyTooLarge
            : null;

    private async Task ForceAsync(RunningMember member, StandbyChange request, ServerCallContext context)
    {
        // The state machine lets a stalled standby pass, because released log entries must keep their results.
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var status = member.DescribeStandby(time);
        RpcErrors.ThrowIfError(status.State.HasSourceAt(status.NowUnixMs) ? StandbyErrors.SourceRuns : null);

        var known = Math.Max(status.Header.Revision, status.State.IsStandby ? status.State.Report?.SourceRevision ?? 0 : 0);
        request.ForcedRevision = RevisionJump.After(known, status.State.ContactUnixMs, time.GetUtcNow());
        await proposer.ProposeAsync<IMessage>(member, new() { Standby = request }, context);
    }

    /// <summary>The leader renews leases without waiting for its store, so it can learn of the freeze later than this member.</summary>
    private async Task WaitUntilRenewalsStopAsync(RunningMember member, CancellationToken cancellationToken)
    {
        try
        {
            while (member.Store.Standby.IsFrozen)
            {
                await member.Node.ProbeRenewalsAsync();
                await Task.Delay(PollInterval, time, cancellationToken);
            }
        }
        catch (RequestRejectedException rejection) when (rejection.Error == NodeError.RenewalsStopped)
        {
            // Later leaders apply the freeze before they renew anything.
        }
    }
}
