// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Keys;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Watches;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Api.Coordination;

/// <summary>
/// Sends requests for a lock or election on behalf of the client, with the client's metadata and permissions. Errors are returned with the
/// UNKNOWN code, as in etcd, where these services act as clients of their own server. Only the UNAVAILABLE code is preserved, because it is
/// retryable, and a <see cref="IsRefusalInQueue">refusal in the queue</see> gets that code too.
/// </summary>
/// <param name="member">This member.</param>
/// <param name="kv">Executes transactions and ranges.</param>
/// <param name="leases">Grants a lease if the client did not specify one.</param>
/// <param name="context">The client's call.</param>
/// <param name="ended">Canceled when the client cancels the call or this member stops.</param>
internal sealed class CoordinationCall(
    RunningMember member, KvService kv, Lease.LeaseBase leases, WatchScheduler watches, CallerAuthenticator callers, CallAudit audit,
    ErrorConverter errors, ServerCallContext context, CancellationToken ended)
{
    /// <summary>
    /// The TTL of the lease that the server grants if the client did not specify one, in seconds (as in etcd). This lease is not renewed.
    /// </summary>
    private const long OwnLeaseSeconds = 60;

    /// <summary>Canceled when the client cancels the call or this member stops.</summary>
    public CancellationToken Ended => ended;

    /// <summary>
    /// Whether the client canceled the call. If the call was interrupted for any other reason, the client can resume it on another member.
    /// </summary>
    public bool IsCanceled => context.CancellationToken.IsCancellationRequested || Call.Of(context).Deadline.HasLeft;

    /// <summary>Whether the client's key is in a <see cref="WaiterQueue"/>.</summary>
    public bool HasJoined { get; set; }

    /// <summary>
    /// Whether a limit has ended the call after its key had joined the queue. RESOURCE_EXHAUSTED would promise that the call has had no
    /// effect, although the key can still get the lock.
    /// </summary>
    public bool IsRefusalInQueue(RpcException error) => HasJoined && error.StatusCode == StatusCode.ResourceExhausted;

    /// <summary>Lets the following writes take effect although the client has left.</summary>
    public void BeginCleanup() => Call.Of(context).Deadline.IsCleaningUp = true;

    /// <inheritdoc cref="CallAudit.Open"/>
    public void ReportOpen() => audit.Open(context.GetHttpContext());

    /// <summary>Creates an error with the UNKNOWN code, as in etcd.</summary>
    public static RpcException CreateRejection(string text) => new(new Status(StatusCode.Unknown, text));

    /// <summary>
    /// Returns a comparison on the create revision of a key. The create revision changes if the key is deleted and recreated, and is 0 if
    /// the key does not exist.
    /// </summary>
    public static Compare IsCreatedAt(ByteString key, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Create, CreateRevision = revision };

    /// <exception cref="RpcException">The request was rejected.</exception>
    public Task<TxnResponse> TxnAsync(TxnRequest request) => SendAsync(() => kv.Txn(request, context));

    /// <summary>Executes a linearizable range request for a waiter or an observer. One write can wake thousands of them.</summary>
    /// <param name="conditions">The range is only read if these comparisons succeed.</param>
    /// <exception cref="RpcException">The request was rejected.</exception>
    public Task<TxnResponse> ReadQueueAsync(RangeRequest range, params Compare[] conditions) => SendAsync(async () =>
    {
        // A read barrier releases all waiting reads at once, so await it before entering the scheduler. The read itself needs no further
        // barrier.
        await errors.RunAsync(context, member.Node.ReadBarrierAsync);
        range.Serializable = true;
        var request = new TxnRequest { Compare = { conditions }, Success = { new RequestOp { RequestRange = range } } };
        return await watches.ReadAsync(() => kv.Txn(request, context), ended);
    });

    /// <summary>Executes a linearizable range request.</summary>
    /// <exception cref="RpcException">The request was rejected.</exception>
    public Task<RangeResponse> RangeAsync(RangeRequest request) => SendAsync(() => kv.Range(request, context));

    /// <exception cref="RpcException">The request was rejected.</exception>
    public Task<DeleteRangeResponse> DeleteAsync(DeleteRangeRequest request) => SendAsync(() => kv.DeleteRange(request, context));

    /// <summary>Returns the client's lease, or grants one if the client has none.</summary>
    /// <exception cref="RpcException">The request was rejected.</exception>
    public async Task<long> LeaseAsync(long lease) => lease != 0
        ? lease
        : (await SendAsync(() => leases.LeaseGrant(new LeaseGrantRequest { TTL = OwnLeaseSeconds }, context))).ID;

    /// <summary>
    /// Creates a watch on this member's store without permission checks. The caller must first verify read permission by calling
    /// <see cref="ReadQueueAsync"/>.
    /// </summary>
    public KeyWatch Watch() => new(member, watches, context.GetHttpContext());

    /// <inheritdoc cref="CallerAuthenticator.KeepLoginAsync"/>
    public Task KeepLoginAsync() => SendAsync(async () =>
    {
        await callers.KeepLoginAsync(member, context);
        return true;
    });

    /// <summary>Checks that the caller may still read a range. Call <see cref="KeepLoginAsync"/> first.</summary>
    /// <exception cref="RpcException">The caller has lost its access.</exception>
    public void RequireReadable(RangeRequest range)
    {
        var auth = member.Store.Auth;
        var identity = Call.Of(context).Login!.Identify(auth);
        RpcErrors.ThrowIfError(auth.CheckRead(identity, range.Key, range.RangeEnd));
    }

    /// <summary>Creates a header for a revision that this member has applied.</summary>
    public ResponseHeader HeaderAt(long revision) => member.CompleteHeader(new ResponseHeader { Revision = revision });

    private async Task<T> SendAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (RpcException rejection) when (rejection.StatusCode != StatusCode.Unavailable && !IsRefusalInQueue(rejection))
        {
            throw CreateRejection(rejection.Status.Detail);
        }
    }
}
