// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// Tracks the proposals that this follower forwards to the leader. A proposal is retried only if the leader or the log shows that it has
/// had no effect, because it could otherwise take effect twice.
/// </summary>
internal sealed class ForwardedProposals(ConsensusOptions options, IForwarder forwarder, Inbox inbox, ProposalQueue queue)
{
    private readonly PriorityQueue<(PendingProposal Proposal, ForwardResponse Response), ulong> _responses = new();
    private ulong? _lastNumber;
    private Term _appliedTerm;

    public void Send(PendingProposal proposal, MemberId leader, Term term)
    {
        proposal.IsSentToLeader = true;
        if (proposal.Command is not null)
        {
            // A random start keeps the numbers unique if the member restarts within a term.
            _lastNumber = (_lastNumber ?? ((ulong)options.Random(int.MaxValue) << 32) | (uint)options.Random(int.MaxValue)) + 1;
            proposal.Origin = new CommandOrigin { Member = options.Id.Value, Term = term.Value, Number = _lastNumber.Value };
            proposal.AwaitsLeader = true;
            queue.Forwarded.Add(proposal);
        }

        _ = SendAsync(proposal, leader, proposal.Origin);
    }

    /// <summary>
    /// Completes the proposals whose entries this member has applied. Waiting until then ensures that a client sees its own write when it
    /// next reads from this member.
    /// </summary>
    /// <returns>Whether proposals that an earlier leader has lost are now held.</returns>
    public bool CompleteApplied(EntryId applied)
    {
        while (_responses.TryPeek(out var completed, out var index) && index <= applied.Index.Value)
        {
            _responses.Dequeue();
            var proposal = completed.Proposal;
            if (proposal.Origin is { } origin)
                queue.Forwarded.Answered.Remove(origin);
            proposal.Complete(new(ForwardedResponse.Unwrap(completed.Response), null) { Revoked = proposal.LocalResult?.Revoked });
        }

        if (applied.Term == _appliedTerm)
            return false;
        _appliedTerm = applied.Term;
        var lost = queue.Forwarded.TakeLost(applied.Term);
        lost.ForEach(Hold);
        return lost.Count > 0;
    }

    private async Task SendAsync(PendingProposal proposal, MemberId leader, CommandOrigin? origin)
    {
        try
        {
            var response = await forwarder.ForwardAsync(leader, proposal.ToForwardRequest(), CancellationToken.None).ConfigureAwait(false);
            inbox.Post(new ForwardCompleted(this, proposal, response));
        }
        catch (Exception error)
        {
            inbox.Post(() => HandleError(proposal, origin, error));
        }
    }

    private void HandleResponse(PendingProposal proposal, ForwardResponse response)
    {
        queue.Forwarded.Remove(proposal.Origin);
        _responses.Enqueue((proposal, response), response.Index);

        // Only the local result says which keys a revocation has deleted.
        if (proposal is { Command.LeaseRevoke: not null, Origin: { } origin })
            queue.Forwarded.Answered[origin] = proposal;
    }

    private void HandleError(PendingProposal proposal, CommandOrigin? origin, Exception error)
    {
        if (!ReferenceEquals(origin, proposal.Origin))
            return; // the log has already shown that this attempt had no effect
        proposal.AwaitsLeader = false;
        var isAmbiguous = error is ForwardingException { IsDefiniteError: false } or RequestRejectedException { IsDefiniteError: false };
        if (isAmbiguous && proposal.LocalResult is null && queue.Forwarded.Contains(origin))
            return; // the log will show the outcome

        queue.Forwarded.Remove(origin);
        if (proposal.LocalResult is { } result)
            proposal.Complete(result);
        else if (CanRetry(error))
            Hold(proposal);
        else if (error is ForwardingException)
            proposal.Reject(NodeError.ConnectionLost, isDefiniteError: false);
        else if (error is CommandRejectedException rejection)
            proposal.Complete(new(null, rejection.Error)); // as on the leader
        else
            proposal.Fail(error);
    }

    /// <summary>Whether the request has had no effect, and the next leader may accept it.</summary>
    private static bool CanRetry(Exception error) =>
        error is ForwardingException { IsDefiniteError: true }
        || (error is RequestRejectedException { IsDefiniteError: true } rejection && rejection.Error == NodeError.Damaged);

    private void Hold(PendingProposal proposal)
    {
        (proposal.IsSentToLeader, proposal.Origin) = (false, null);
        queue.Hold(proposal, NodeError.NoLeader);
    }

    private sealed class ForwardCompleted(ForwardedProposals owner, PendingProposal proposal, ForwardResponse response) : Input
    {
        public override void Process() => owner.HandleResponse(proposal, response);
    }
}
