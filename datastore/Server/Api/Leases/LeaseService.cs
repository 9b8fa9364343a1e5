// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Api.Leases;

/// <summary>Implements etcdserverpb.Lease.</summary>
internal sealed class LeaseService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, ReadScheduler reads, Proposer proposer, RenewalLimiter renewals,
    TimeProvider time) : Lease.LeaseBase
{
    /// <summary>The number of permission checks after which a read reports its progress (see <see cref="ReadScheduler"/>).</summary>
    private const int KeysPerReport = 2_000;

    private static readonly TimeSpan RevocationPollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Minimum TTL in seconds. A shorter lease could expire during a leader election.</summary>
    private readonly long _ttlMin = (long)Math.Ceiling(1.5 * options.ElectionTimeout.TotalSeconds);

    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var isSafeToRepeat = request.ID == 0; // a repetition at worst leaves an unused lease, which expires
        while (request.ID == 0)
        {
            request.ID = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & long.MaxValue;
        }

        request.TTL = Math.Max(request.TTL, _ttlMin);
        try
        {
            var response = await proposer.ProposeAsync<LeaseGrantResponse>(member, new() { LeaseGrant = request }, context);
            response.Header = member.CompleteHeader(response.Header);
            return response;
        }
        catch (RequestRejectedException rejection) when (isSafeToRepeat && rejection.Error.Kind == NodeErrorKind.Unavailable)
        {
            // Other writes with an unknown outcome get a code that no client retries; see ErrorConverter.
            throw RpcErrors.Create(rejection.Error);
        }
    }

    public override async Task<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var command = new Command { LeaseRevoke = request };
        var header = (await proposer.ProposeAsync<LeaseRevokeResponse>(member, command, context)).Header;

        // The original attempt may have started a batched revocation even if this retry did not, so a request in a session always waits
        // for the remaining batches.
        if (command.RevocationBatch is not null || command.Session is not null)
        {
            var revision = await WaitForRemainingBatchesAsync(member, request.ID, context.CancellationToken);
            header = command.RevocationBatch is null ? header : new() { Revision = revision };
        }

        return new() { Header = member.CompleteHeader(header) };
    }

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream, IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context)
    {
        var member = host.Require();
        using var stop = new DeferredStop(host.Stopping);
        var stopping = stop.Token;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        using var leaderless = LeaderMonitor.Start(member, context, options, ended);
        var caller = Call.Of(context).Caller;
        var renewer = callers.CreateRenewer(member, context.GetHttpContext());
        try
        {
            var stream = new LeaseRenewals(
                requestStream, responseStream,
                (request, end) => renewals.StartAsync(caller, () => RenewAsync(member, renewer, request), end));
            await stream.RunAsync(ended.Token);
        }
        catch (Exception error) when (RpcErrors.FromRejection(error, context.GetHttpContext()) is { } status)
        {
            throw status;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException)
        {
            leaderless?.ThrowIfEnded();
            if (stopping.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }
        }
        finally
        {
            caller.User ??= renewer.User;
        }
    }

    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(LeaseTimeToLiveRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await member.Node.LeaseTimeToLiveAsync(request.ID);
        if (request.Keys && response.TTL >= 0)
        {
            // Read the keys on this member. Sending them from the leader would delay replication if the lease has millions of keys.
            await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
            var identity = await callers.AuthenticateAsync(member, context);
            response = await LeaseKeysRead.RunAsync(reads, context.GetHttpContext(), member.Store, identity, response);
        }

        response.Header = member.CompleteHeader(response.Header);
        return response;
    }

    public override async Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var identity = await callers.AuthenticateAsync(member, context);
        return await reads.RunAsync(
            context.GetHttpContext(), (member, identity), static (read, report) => ReadLeases(read.member, read.identity, report));
    }

    private static LeaseLeasesResponse ReadLeases(RunningMember member, AuthIdentity? identity, ReadProgress report)
    {
        using var view = member.Store.OpenView();
        RpcErrors.ThrowIfError(view.Auth.CheckUser(identity));
        var isRestricted = view.Auth.CheckRoot(identity) is not null;
        var response = new LeaseLeasesResponse { Header = member.CompleteHeader(new ResponseHeader { Revision = view.Revision }) };
        var checkedKeys = 0L;
        foreach (var lease in view.Leases())
        {
            // As in etcd, listing leases requires read permission for all attached keys.
            foreach (var key in isRestricted ? view.LeaseKeys(lease.Id) : [])
            {
                if (++checkedKeys % KeysPerReport == 0)
                {
                    report.OnWork();
                }

                LeaseKeysRead.RequireReadable(view.Auth, identity, UnsafeByteOperations.UnsafeWrap(key));
            }

            report.OnPart(sizeof(long));
            response.Leases.Add(new LeaseStatus { ID = lease.Id });
        }

        return response;
    }

    private static async Task<LeaseKeepAliveResponse> RenewAsync(RunningMember member, Renewer renewer, LeaseKeepAliveRequest request)
    {
        // As in etcd, take the revision first. A later one could be that of the lease's revocation.
        var header = member.CompleteHeader(null);
        var response = await renewer.RenewAsync(request);
        response.Header = header;
        return response;
    }

    /// <summary>
    /// Waits until the leader has completed a revocation (see <see cref="LeaseRevocation"/>). Returns a revision at which all keys have
    /// been deleted.
    /// </summary>
    private async Task<long> WaitForRemainingBatchesAsync(RunningMember member, long lease, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                // The barrier makes the first batch visible on this member, and fails if the member stops or has no leader.
                await member.Node.ReadBarrierAsync();
                using var view = member.Store.OpenView();
                if (view.FindLease(lease) is not { IsRevoking: true })
                {
                    return view.Revision;
                }

                RpcErrors.ThrowIfError(view.IsCorrupt ? StoreError.CorruptCluster : null);
            }
            catch (RequestRejectedException rejection) when (rejection.Error.IsOverload)
            {
                // Retry instead of returning this error: clients would assume that the request had no effect, but the revocation has begun.
            }

            await Task.Delay(RevocationPollInterval, time, cancellationToken);
        }
    }
}
