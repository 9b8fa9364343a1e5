// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Requests;
using Raft.Node.Inputs;
using Raft.Node.Membership;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// The common entry point for client requests. <see cref="Submit"/> admits a request and passes it to the event loop, where
/// <see cref="TryAccept"/> checks whether this member can serve the request and starts its timeout.
/// </summary>
internal sealed class RequestIntake(NodeOptions options, Inbox inbox, MembershipView membership)
{
    private readonly Deadlines _deadlines = new();
    private readonly TickClock _clock = new();
    private NodeError? _closedWith;

    public PendingRequestLimiter Limiter { get; } = new(options.PendingRequestsMax, options.PendingBytesMax);

    /// <summary>The deadline of a request that arrives now.</summary>
    public long NextDeadline => _clock.Now + options.RequestTicks;

    /// <summary>The number of requests that have expired since startup.</summary>
    public long Expired => _deadlines.Expired;

    /// <summary>Whether this member rejects new requests, because it is shutting down or cannot apply entries.</summary>
    public bool IsClosed => _closedWith is not null;

    /// <summary>
    /// Passes a request to the event loop, or rejects it if too many requests are pending. Runs on the caller's thread.
    /// </summary>
    public T Submit<T>(T request)
        where T : PendingResponse
    {
        if (Limiter.Admit(request.Bytes) is { } error)
        {
            request.RejectUnadmitted(error);
        }
        else
        {
            request.OnAdmitted();
            inbox.Post(request);
        }

        return request;
    }

    /// <summary>
    /// Starts a request's timeout and returns true. If this member cannot serve the request, rejects it and returns false.
    /// </summary>
    /// <param name="command">The proposed command, if the request has one.</param>
    public bool TryAccept(PendingResponse request, Command? command = null)
    {
        if (GetRejection(command) is { } error)
        {
            request.Reject(error);
            return false;
        }

        _deadlines.Add(request);
        return true;
    }

    /// <summary>Advances the clock of the timeouts, and rejects the requests whose deadline has passed.</summary>
    /// <returns>Whether any requests expired.</returns>
    public bool Tick(Term term)
    {
        _clock.Advance();
        return _deadlines.RejectExpired(_clock.Now, term);
    }

    /// <summary>Stops accepting new requests. Pending requests are not affected.</summary>
    public void Close(NodeError reason) => _closedWith = reason;

    public void RejectAll(NodeError error) => _deadlines.RejectAll(error);

    /// <summary>
    /// Returns the reason why this member cannot serve a request, or null. A member that is shutting down or has been removed rejects
    /// requests immediately, so that clients try another member. As in etcd, learners do not serve clients, but they can publish their name
    /// and raise alarms.
    /// </summary>
    private NodeError? GetRejection(Command? command)
    {
        if (IsClosed || membership.IsSelfRemoved)
            return _closedWith ?? NodeError.Stopped;
        var isOwnCommand = command is not null && OperationTraits.Of(command).OnLearner;
        return !isOwnCommand && membership.IsSelfLearner ? NodeError.NotForLearner : null;
    }
}
