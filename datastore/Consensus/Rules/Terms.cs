// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Enforces the term rules: members adopt any higher term and reject requests from earlier terms (Raft paper, §5.1).</summary>
internal static class Terms
{
    /// <summary>Adopts the message's term if it is higher than the current term. Rejects requests from earlier terms.</summary>
    /// <returns>Whether the message should be processed.</returns>
    public static bool Admit(RaftState raft, Message message)
    {
        if (message.Term > raft.CurrentTerm)
            return AdoptTerm(raft, message);
        if (message.Term == raft.CurrentTerm)
            return true;
        RejectOldTerm(raft, message);
        return false;
    }

    /// <summary>Recognizes the sender of an append, heartbeat or snapshot request as the leader of the current term.</summary>
    public static void FollowLeader(RaftState raft, MemberId leader)
    {
        // Election Safety (Raft paper, figure 3).
        Invariant.Holds(raft.Role != Role.Leader, $"term {raft.CurrentTerm} has two leaders: {raft.Id} and {leader}");
        Invariant.Holds(
            raft.LeaderId == MemberId.None || raft.LeaderId == leader,
            $"term {raft.CurrentTerm} has two leaders: {raft.LeaderId} and {leader}");
        if (raft.Role != Role.Follower || raft.LeaderId != leader)
            raft.BecomeFollower(raft.CurrentTerm, leader);
        raft.ResetElectionElapsed();
        raft.RecordLeaderContact();
    }

    private static bool AdoptTerm(RaftState raft, Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVoteRequest or MessageKind.VoteRequest when Voting.IgnoresRequest(raft, message):
                return false;
            case MessageKind.PreVoteRequest:
            case MessageKind.PreVoteResponse when !message.Reject:
                // Do not adopt the term: a pre-vote carries the term in which the pre-candidate would campaign, not the sender's current
                // term.
                return true;
            case MessageKind.AppendRequest or MessageKind.HeartbeatRequest or MessageKind.SnapshotRequest:
                raft.BecomeFollower(message.Term, message.From);
                return true;
            default:
                raft.BecomeFollower(message.Term, MemberId.None);
                return true;
        }
    }

    /// <summary>
    /// Rejects a request from an earlier term. The rejection contains the current term, so that a former leader steps down and a candidate
    /// updates its term.
    /// </summary>
    private static void RejectOldTerm(RaftState raft, Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.AppendRequest or MessageKind.HeartbeatRequest or MessageKind.SnapshotRequest:
                AppendEntries.Reject(raft, message, hint: raft.Log.Last);
                break;
            case MessageKind.PreVoteRequest:
                Voting.Respond(raft, MessageKind.PreVoteResponse, message.From, raft.CurrentTerm, isGranted: false);
                break;
            case MessageKind.VoteRequest:
                Voting.Respond(raft, MessageKind.VoteResponse, message.From, raft.CurrentTerm, isGranted: false);
                break;
            default:
                break;
        }
    }
}
