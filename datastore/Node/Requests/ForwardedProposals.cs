// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// Tracks the proposals that this follower forwards to the leader. A proposal is retried only after a definite error, because it could
/// otherwise take effect twice.
/// </summary>
internal sealed class ForwardedProposals(IForwarder forwarder, Inbox inbox, ProposalQueue queue)
{
    private readonly PriorityQueue<(PendingProposal Proposal, ForwardResponse Response), ulong> _responses = new();

    public void Send(PendingProposal proposal, MemberId leader)
    {
        proposal.IsSentToLeader = true;
        _ = SendAsync(proposal, leader);
    }

    /// <summary>
    /// Completes the proposals whose entries this member has applied. Waiting until then ensures that a client sees its own write when it
    /// next reads from this member.
    /// </summary>
    public void CompleteApplied(LogIndex applied)
    {
        while (_responses.TryPeek(out var completed, out var index) && index <= applied.Value)
        {
            _responses.Dequeue();
            completed.Proposal.Complete(new(ForwardedResponse.Unwrap(completed.Response), null));
        }
    }

    private async Task SendAsync(PendingProposal proposal, MemberId leader)
    {
        try
        {
            var response = await forwarder.ForwardAsync(leader, proposal.ToForwardRequest(), CancellationToken.None).ConfigureAwait(false);
            inbox.Post(new ForwardCompleted(this, proposal, response));
        }
        catch (Exception error)
        {
            inbox.Post(() => HandleError(proposal, error));
        }
    }

    private void HandleError(PendingProposal proposal, Exception error)
    {
        if (error is ForwardingException { IsDefiniteError: true })
        {
            proposal.IsSentToLeader = false;
            queue.Hold(proposal, NodeError.NoLeader);
        }
        else if (error is ForwardingException)
        {
            proposal.Reject(NodeError.ConnectionLost, isDefiniteError: false);
        }
        else if (error is CommandRejectedException rejection)
        {
            // Return the state machine's error in the same way as on the leader.
            proposal.Complete(new(null, rejection.Error));
        }
        else
        {
            proposal.Fail(error);
        }
    }

    private sealed class ForwardCompleted(ForwardedProposals owner, PendingProposal proposal, ForwardResponse response) : Input
    {
        public override void Process() => owner._responses.Enqueue((proposal, response), response.Index);
    }
}
