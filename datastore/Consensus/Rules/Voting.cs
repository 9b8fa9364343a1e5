// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Handles vote requests (RequestVote in figure 2 of the Raft paper). The receiver does not check whether it or the candidate is a voter,
/// because the candidate may have a newer configuration (Raft thesis, §4.2.2).
/// </summary>
/// <remarks>
/// A granted vote is sent only after it is durable: <see cref="ConsensusRules.DependsOnWrite"/> selects such responses, and
/// <see cref="Persistence"/> holds them back until the write is complete.
/// </remarks>
internal static class Voting
{
    public static void HandleVoteRequest(RaftState raft, Message request)
    {
        var isGranted = raft.Rules.CanVoteFor(request.From, raft.VotedFor, raft.LeaderId)
            && raft.Rules.IsUpToDate(request.Log, raft.Log.Last);
        if (isGranted)
        {
            raft.VoteFor(request.From);
            raft.ResetElectionElapsed();
        }

        Respond(raft, MessageKind.VoteResponse, request.From, raft.CurrentTerm, isGranted);
    }

    /// <summary>Reports whether this member would vote for the sender, without changing its own term or vote (Raft thesis, §9.6).</summary>
    public static void HandlePreVoteRequest(RaftState raft, Message request)
    {
        // Two pre-candidates with equal logs could both win the pre-vote and then split the vote. To break the tie, a pre-candidate rejects
        // a rival with a lower ID.
        var isOutranked = raft.Role == Role.PreCandidate && request.Log == raft.Log.Last && request.From.CompareTo(raft.Id) < 0;
        var isGranted = request.Term > raft.CurrentTerm && raft.Rules.IsUpToDate(request.Log, raft.Log.Last) && !isOutranked;
        Respond(raft, MessageKind.PreVoteResponse, request.From, isGranted ? request.Term : raft.CurrentTerm, isGranted);
    }

    /// <summary>
    /// Whether to ignore a vote request because this member has heard from the leader within the minimum election timeout. Members that
    /// were removed, or that cannot reach the leader, must not depose it (Raft thesis, §4.2.3). Leadership transfers are exempt, because
    /// the leader itself requested the election (§3.10).
    /// </summary>
    public static bool IgnoresRequest(RaftState raft, Message request) =>
        request.Context != Election.TransferContext && raft.LeaderId != MemberId.None && raft.ElectionElapsed < raft.Options.ElectionTicks;

    public static void Respond(RaftState raft, MessageKind kind, MemberId to, Term term, bool isGranted) =>
        raft.Send(new Message { Kind = kind, From = raft.Id, To = to, Term = term, Reject = !isGranted });
}
