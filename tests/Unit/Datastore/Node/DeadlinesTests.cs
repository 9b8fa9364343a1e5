// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Requests;

namespace Raft.Node.Tests;

public sealed class DeadlinesTests
{
    private readonly Deadlines _deadlines = new();
    private readonly PendingRequestLimiter _limiter = new(requestsMax: 3, bytesMax: 1000);

    [Fact]
    public void Completed_requests_release_their_capacity_while_older_ones_are_pending()
    {
        var pending = Add(deadline: 10);
        for (var i = 0; i < 1000; i++)
            Add(deadline: 10).Complete(default);
        Assert.Equal(1, _limiter.PendingRequests);

        Assert.True(_deadlines.RejectExpired(tick: 10, Term.Zero));
        Assert.True(pending.IsCompleted);
        Assert.Equal(1, _deadlines.Expired);
        Assert.Equal(0, _limiter.PendingRequests);
    }

    [Fact]
    public void Rejects_only_the_requests_whose_deadline_has_passed()
    {
        var first = Add(deadline: 10);
        var second = Add(deadline: 11);
        Assert.False(_deadlines.RejectExpired(tick: 9, Term.Zero));
        Assert.True(_deadlines.RejectExpired(tick: 10, Term.Zero));
        Assert.True(first.IsCompleted);
        Assert.False(second.IsCompleted);
    }

    private PendingProposal Add(long deadline)
    {
        Assert.Null(_limiter.Admit(0));
        var proposal = new PendingProposal(static _ => { }, TaskCreationOptions.None, _limiter, deadline, bytes: 0);
        _deadlines.Add(proposal);
        return proposal;
    }
}
