// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Node.Requests;

/// <summary>
/// The pending requests, ordered by deadline. All requests have the same timeout, so deadline order equals arrival order, and a linked list
/// suffices. The list is intrusive, which saves an allocation per request.
/// </summary>
internal sealed class Deadlines
{
    private PendingResponse? _first;
    private PendingResponse? _last;

    /// <summary>The number of requests that have expired since startup.</summary>
    public long Expired { get; private set; }

    public void Add(PendingResponse request)
    {
        request.List = this;
        request.Previous = _last;
        if (_last is null)
            _first = request;
        else
            _last.Next = request;
        _last = request;
    }

    public void Remove(PendingResponse request)
    {
        if (request.Previous is { } previous)
            previous.Next = request.Next;
        else
            _first = request.Next;

        if (request.Next is { } next)
            next.Previous = request.Previous;
        else
            _last = request.Previous;

        (request.List, request.Previous, request.Next) = (null, null, null);
    }

    /// <summary>Rejects the requests whose deadline has passed.</summary>
    /// <returns>Whether any requests expired.</returns>
    public bool RejectExpired(long tick, Term term)
    {
        var expired = Expired;
        while (_first is { } first && first.Deadline <= tick)
        {
            Expired++;
            Remove(first);
            first.Expire(term);
        }

        return Expired > expired;
    }

    public void RejectAll(NodeError error)
    {
        while (_first is { } first)
        {
            Remove(first);
            first.Reject(error);
        }
    }
}
