// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Standby.</summary>
internal sealed class StandbyService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, WriteGate writes, TimeProvider time) : Standby.StandbyBase
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    public override async Task<StandbyStatus> Status(StandbyStatusRequest request, ServerCallContext context) =>
        (await ReadAsync(context)).DescribeStandby(time);

    public override async Task<StandbyStatus> Change(StandbyChange request, ServerCallContext context)
    {
        var member = host.Require();
        await callers.RequireRootAsync(member, context);
        RpcErrors.ThrowIfError(request.ClusterId == member.Identity.ClusterId ? CheckKeySizes(request) : StandbyErrors.OtherCluster);
        if (request.HasForceAtRevision)
            await RequireSilentSourceAsync(context);

        var command = new Command { Standby = request, Identity = await callers.AuthenticateAsync(member, context) };
        RpcErrors.ThrowIfError((await writes.ProposeAsync(member.Node, command, context.GetHttpContext())).Error);
        if (request.HasFreeze)
            await WaitUntilRenewalsStopAsync(member, context.CancellationToken);
        return member.DescribeStandby(time);
    }

    public override async Task<PasswordHashes> ReadPasswords(ReadPasswordsRequest request, ServerCallContext context)
    {
        var auth = (await ReadAsync(context)).Node.Store.Auth;
        return new() { Users = { auth.Users.Select(name => new PasswordHashes.Types.User { Name = name, Hash = HashOf(name) }) } };

        Google.Protobuf.ByteString HashOf(string name) => auth.FindUser(name)!.PasswordHash;
    }

    /// <summary>After the promotion, clients could not write such keys.</summary>
    private StoreError? CheckKeySizes(StandbyChange request) =>
        (request.Changes?.Revisions ?? []).SelectMany(static part => part.Changes)
            .Any(change => change.Type == Protocol.Etcd.Event.Types.EventType.Put && change.Kv?.Key.Length > options.MaxKeyBytes)
            ? StoreError.KeyTooLarge
            : null;

    /// <summary>The state machine lets a stalled standby pass, because released log entries must keep their results.</summary>
    private async Task RequireSilentSourceAsync(ServerCallContext context)
    {
        var status = (await ReadAsync(context)).DescribeStandby(time);
        RpcErrors.ThrowIfError(status.State.HasSourceAt(status.NowUnixMs) ? StandbyErrors.SourceRuns : null);
    }

    private async Task<RunningMember> ReadAsync(ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(CallDeadline.Of(context));
        await callers.RequireRootAsync(member, context);
        return member;
    }

    /// <summary>The leader renews leases without waiting for its store, so it can learn of the freeze later than this member.</summary>
    private async Task WaitUntilRenewalsStopAsync(RunningMember member, CancellationToken cancellationToken)
    {
        try
        {
            while (member.Node.Store.Standby.IsFrozen)
            {
                await member.Node.RenewLeaseAsync(new());
                await Task.Delay(PollInterval, time, cancellationToken);
            }
        }
        catch (RequestRejectedException rejection) when (rejection.Error == NodeError.RenewalsStopped)
        {
            // Later leaders apply the freeze before they renew anything.
        }
    }
}
