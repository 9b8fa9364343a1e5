// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Requests;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>Implements etcdserverpb.Lease.</summary>
internal sealed class LeaseService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, ResponseBudget responses, TimeProvider time)
    : Lease.LeaseBase
{
    /// <summary>Minimum TTL in seconds. A shorter lease could expire during a leader election.</summary>
    private readonly long _ttlMin = (long)Math.Ceiling(1.5 * options.ElectionTimeout.TotalSeconds);

    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        var member = host.Require();
        while (request.ID == 0)
        {
            request.ID = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
        }

        request.TTL = Math.Max(request.TTL, _ttlMin);
        var response = await ProposeAsync<LeaseGrantResponse>(
            member, context, new Command { LeaseGrant = request, Session = SessionMetadata.Stamp(context.GetHttpContext()) });
        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var session = SessionMetadata.Stamp(context.GetHttpContext());
        while (true)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            var command = NextRevocationStep(member, await callers.AuthenticateAsync(member, context), request.ID);
            command.Session = command.LeaseRevoke is null ? null : session;
            command.TimeUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            var result = await member.Node.ProposeAsync(command);
            if (CostRecheck.HasRejected(command, result.Error))
            {
                await member.Node.ReadBarrierAsync();
                continue;
            }

            RpcErrors.ThrowIfError(result.Error);
            if (result.Response is LeaseRevokeResponse response)
            {
                response.Header = member.CompleteHeader(response.Header);
                return response;
            }
        }
    }

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream, IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context)
    {
        var member = host.Require();
        var stopping = host.Stopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        using var leaderless = LeaderMonitor.Start(member, context, options, ended);
        try
        {
            await new LeaseRenewals(requestStream, responseStream, request => RenewAsync(member, request)).RunAsync(ended.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            leaderless?.ThrowIfEnded();
            if (stopping.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }
        }
    }

    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(LeaseTimeToLiveRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await callers.RequireUserAsync(member, context);
        var response = await member.Node.LeaseTimeToLiveAsync(request);
        RpcErrors.ThrowIfError(CheckReadable(member.Node.Store.Auth, await callers.AuthenticateAsync(member, context), response.Keys));
        response.Header = member.CompleteHeader(null);
        await responses.ReserveAsync(context.GetHttpContext(), response.CalculateSize(), isWrite: false);
        return response;
    }

    public override async Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync();
        var response = Leases(member, await callers.AuthenticateAsync(member, context));
        await responses.ReserveAsync(context.GetHttpContext(), response.CalculateSize(), isWrite: false);
        return response;
    }

    private static LeaseLeasesResponse Leases(RunningMember member, AuthIdentity? identity)
    {
        using var view = member.Node.Store.OpenView();
        RpcErrors.ThrowIfError(view.Auth.CheckUser(identity));
        var leases = view.Leases();
        if (view.Auth.IsEnabled)
        {
            // As in etcd, listing leases requires read permission for all attached keys, because any client that knows a lease ID can renew
            // the lease.
            var keys = leases.SelectMany(lease => view.LeaseKeys(lease.Id)).Select(key => ByteString.CopyFrom(key));
            RpcErrors.ThrowIfError(CheckReadable(view.Auth, identity, keys));
        }

        return new()
        {
            Header = member.CompleteHeader(new ResponseHeader { Revision = view.Revision }),
            Leases = { leases.Select(lease => new LeaseStatus { ID = lease.Id }) },
        };
    }

    private static StoreError? CheckReadable(AuthState auth, AuthIdentity? identity, IEnumerable<ByteString> keys) =>
        auth.CheckRoot(identity) is null
            ? null
            : keys.Select(key => auth.CheckRead(identity, key, ByteString.Empty)).FirstOrDefault(static error => error is not null);

    /// <summary>
    /// Renews a lease without authenticating the caller, as in etcd. Clients keep a stream open for hours without refreshing their token,
    /// so an expired token, a changed role or a restart of this member must not cause their leases to expire.
    /// </summary>
    private static async Task<LeaseKeepAliveResponse> RenewAsync(RunningMember member, LeaseKeepAliveRequest request)
    {
        var response = await RpcErrors.RunAsync(() => member.Node.RenewLeaseAsync(request));
        response.Header = member.CompleteHeader(null);
        return response;
    }

    /// <summary>
    /// Returns the next batch of deletes if the lease has many keys or large keys, and otherwise the revocation itself (see
    /// <see cref="LeaseRevocation"/>). If the caller lacks permission, the revocation reports the error.
    /// </summary>
    private static Command NextRevocationStep(RunningMember member, AuthIdentity? identity, long lease)
    {
        using var view = member.Node.Store.OpenView();
        var batch = view.CheckLease(lease, identity) is null ? LeaseRevocation.NextBatch(view, lease) : null;
        return batch ?? LeaseRevocation.Revoke(view, lease, identity);
    }

    private async Task<TResponse> ProposeAsync<TResponse>(RunningMember member, ServerCallContext context, Command command)
        where TResponse : class, IMessage
    {
        command.Identity = await callers.AuthenticateAsync(member, context);
        command.TimeUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var result = await member.Node.ProposeAsync(command);
        RpcErrors.ThrowIfError(result.Error);
        return (TResponse)result.Response!;
    }
}
