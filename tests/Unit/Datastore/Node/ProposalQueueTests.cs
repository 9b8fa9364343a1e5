// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Requests;

namespace Raft.Node.Tests;

public sealed class ProposalQueueTests
{
    private readonly ProposalQueue _queue = new();

    [Fact]
    public void A_proposal_stays_pending_when_its_entry_is_replaced_because_it_may_still_commit_figure_8()
    {
        var older = CreateProposal();
        var newer = CreateProposal();
        _queue.Add(older, Entry(term: 1, index: 5));
        _queue.Add(newer, Entry(term: 3, index: 5));
        Assert.False(older.IsCompleted);

        Assert.Same(older, _queue.Take(Entry(term: 1, index: 5)));
        Assert.False(older.IsCompleted);
        Assert.Equal((NodeError.LeaderChanged, true), GetRejection(newer));
    }

    [Fact]
    public void A_proposal_is_rejected_when_an_entry_from_another_leader_takes_its_index()
    {
        var proposal = CreateProposal();
        _queue.Add(proposal, Entry(term: 1, index: 5));

        Assert.Null(_queue.Take(Entry(term: 2, index: 5)));
        Assert.Equal((NodeError.LeaderChanged, true), GetRejection(proposal));
        Assert.Equal(1, _queue.Failed);
    }

    [Fact]
    public void Installing_a_snapshot_fails_the_proposals_up_to_its_last_index()
    {
        var superseded = CreateProposal();
        var later = CreateProposal();
        _queue.Add(superseded, Entry(term: 1, index: 5));
        _queue.Add(later, Entry(term: 1, index: 6));

        _queue.RemoveSuperseded(new LogIndex(5));
        Assert.Equal((NodeError.LeaderFailed, false), GetRejection(superseded));
        Assert.False(later.IsCompleted);
        Assert.Equal(1, _queue.InLog);
    }

    private static PendingProposal CreateProposal() =>
        new(static _ => { }, TaskCreationOptions.None, new PendingRequestLimiter(10, 1000), deadline: 1, bytes: 0);

    private static EntryId Entry(ulong term, ulong index) => new(new Term(term), new LogIndex(index));

    private static (NodeError Error, bool IsDefiniteError) GetRejection(PendingProposal proposal)
    {
        var rejection = Assert.IsType<RequestRejectedException>(proposal.Response.Exception?.InnerException);
        return (rejection.Error, rejection.IsDefiniteError);
    }
}
