// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Node.Ports;
using Raft.Node.Requests;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node.Leases;

/// <summary>
/// Handles lease renewals and TTL queries. The leader responds after a ReadIndex round, so that a deposed leader does not extend leases.
/// Other members forward the requests to the leader. The leader also checks the permissions, because the others may lag.
/// </summary>
/// <remarks>
/// As for a read, a follower's term can replace the round. It shows that any later leader is elected after the request has arrived, and
/// such a leader starts each lease with its full TTL.
/// </remarks>
/// <param name="forwarder">Sends requests to the leader.</param>
/// <param name="reads">Confirms leadership.</param>
/// <param name="expiry">Provides the lease deadlines.</param>
internal sealed class LeaseRequests(
    NodeOptions options, IForwarder forwarder, Inbox inbox, ReadBarrier reads, LeaseExpiry expiry, ConcurrentStore store, StoreHalt halt)
{
    /// <summary>Maximum number of attempts to reach a leader.</summary>
    private const int AttemptsMax = 5;

    private volatile KnownLeader _current = new(MemberId.None, new());

    /// <summary>A copy of this member's term, so that a follower forwards renewals even while its store blocks the event loop.</summary>
    private ulong _term;

    /// <summary>Whether a forwarded request is a lease renewal or a TTL query.</summary>
    public static bool IsLeaseRequest(ForwardRequest request) => request.RequestCase
        is ForwardRequest.RequestOneofCase.LeaseKeepAlive or ForwardRequest.RequestOneofCase.LeaseTimeToLive;

    /// <summary>Redirects the requests in flight. The previous leader may never respond, and the leases would expire.</summary>
    public void HandleLeaderChange(MemberId leader)
    {
        var previous = _current;
        _current = new(leader, new());
        previous.Ended.Cancel();
    }

    /// <summary>Call this before a message of the term leaves. After a vote, an earlier term must no longer confirm its leader.</summary>
    public void PublishTerm(Term term) => Volatile.Write(ref _term, term.Value);

    /// <summary>Sends a request to the leader, which may be this member.</summary>
    public async Task<ForwardResponse> SendAsync(ForwardRequest request)
    {
        for (var attempt = 0; ; attempt++)
        {
            var (leader, ended) = _current;
            try
            {
                if (attempt > 0 || leader == MemberId.None)
                {
                    // Wait until a quorum has confirmed a leader.
                    await reads.WaitAsync(isFromPeer: false).ConfigureAwait(false);
                    (leader, ended) = _current;
                }

                return leader == options.Consensus.Id
                    ? await HandleAsync(request, confirmation: null).ConfigureAwait(false)
                    : await ForwardAsync(leader, request, ended.Token).ConfigureAwait(false);
            }
            catch (Exception error) when (error is ForwardingException or OperationCanceledException && attempt < AttemptsMax)
            {
                // Retrying is safe, because renewals and TTL queries are idempotent.
            }
            catch (RequestRejectedException rejection) when (rejection.Error == NodeError.NotLeader && attempt < AttemptsMax)
            {
                // Retry with the next leader.
            }
            catch (Exception error) when (error is ForwardingException or OperationCanceledException)
            {
                throw new RequestRejectedException(NodeError.NoLeader, isDefiniteError: true);
            }
        }
    }

    /// <summary>Handles a lease request on the leader.</summary>
    /// <param name="confirmation">The confirmation in a follower's request.</param>
    public async Task<ForwardResponse> HandleAsync(ForwardRequest request, ReadConfirmation? confirmation)
    {
        if (options.LeaseRules.ConfirmsLeadership)
            await reads.WaitAsync(isFromPeer: true, confirmation: confirmation).ConfigureAwait(false);

        // Until its leases run, a new leader's store may lack changes of access, even the start of authentication.
        var knowsAccess = expiry.IsRunning;
        if (knowsAccess)
            RequirePermission(request);

        return await inbox.CallAsync<ForwardResponse>(call =>
        {
            // This member may have lost leadership since the ReadIndex round.
            if (!expiry.IsRunning || (!knowsAccess && store.Auth.IsEnabled))
                call.Reject(NodeError.NotLeader, isDefiniteError: true);
            else if (request.LeaseKeepAlive is not null && expiry.IsSuspended)
                call.Reject(NodeError.RenewalsStopped, isDefiniteError: true);
            else if (request.LeaseKeepAlive is { } renewal)
                call.Complete(new() { LeaseKeepAlive = expiry.Renew(renewal) });
            else if (!halt.TryRun(() => call.Complete(new() { LeaseTimeToLive = expiry.GetTimeToLive(request.LeaseTimeToLive) })))
                call.Reject(NodeError.Damaged, isDefiniteError: true);
        }).ConfigureAwait(false);
    }

    private Task<ForwardResponse> ForwardAsync(MemberId leader, ForwardRequest request, CancellationToken cancellation)
    {
        var forwarded = request.Clone();
        forwarded.Term = Volatile.Read(ref _term);
        return forwarder.ForwardAsync(leader, forwarded, cancellation);
    }

    /// <summary>Whether a request comes from <see cref="Node.ProbeRenewalsAsync"/>. It renews nothing, as no lease has the ID 0.</summary>
    private static bool IsProbe(ForwardRequest request) => request is { Renewer: null, LeaseKeepAlive.ID: 0 };

    /// <exception cref="CommandRejectedException">The caller may not renew the lease.</exception>
    private void RequirePermission(ForwardRequest request)
    {
        if (request.LeaseKeepAlive is not { } renewal || IsProbe(request) || !store.Auth.IsEnabled)
            return;
        var renewer = request.Renewer ?? new();
        using var view = store.OpenView();
        if (view.CheckRenewal(renewer, renewal.ID) is { } denied)
            throw new CommandRejectedException(denied);
    }

    private sealed record KnownLeader(MemberId Leader, CancellationTokenSource Ended);
}
