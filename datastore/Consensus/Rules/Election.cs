// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Implements leader election: a member wins a pre-vote, wins the election, and appends an entry in its new term (Raft paper, §5.2).
/// </summary>
internal static class Election
{
    /// <summary>Value of <see cref="Message.Context"/> in the vote requests of a leadership transfer.</summary>
    public const ulong TransferContext = 1;

    /// <summary>Whether the election timer has expired.</summary>
    public static bool IsDue(RaftState raft) =>
        raft.ElectionElapsed >= (raft.ElectionTimeout * raft.Rules.ElectionBackoff(raft.TermsWithoutLeader))
            + (raft.Options.ElectionTicks * raft.Rules.CampaignDelay(Diagnosis.Of(raft)));

    public static void Campaign(RaftState raft)
    {
        if (raft.Role == Role.Leader)
            return;
        raft.RestartElectionTimer();
        if (CanCampaign(raft))
            StartPreVote(raft);
    }

    /// <summary>
    /// Whether this member may campaign. It must be a voter, and all committed configuration changes must have taken effect, so that it
    /// knows the other voters. Its own removal is an exception: that change takes effect only when a leader confirms it, and this member
    /// may have to become that leader (see <see cref="Membership"/>).
    /// </summary>
    public static bool CanCampaign(RaftState raft) =>
        raft.Rules.CountsInQuorum(raft.Configuration, raft.Id) && !Membership.HasPendingChange(raft);

    /// <summary>Enters a new term and asks the other voters for their votes.</summary>
    public static void StartElection(RaftState raft, bool isTransfer)
    {
        raft.BecomeCandidate();
        SendVoteRequests(raft, MessageKind.VoteRequest, raft.CurrentTerm, isTransfer ? TransferContext : 0);

        // Like any other vote, the candidate's own vote counts only once it is durable. The candidate therefore sends itself a vote
        // response, which is held until the write completes.
        Voting.Respond(raft, MessageKind.VoteResponse, raft.Id, raft.CurrentTerm, isGranted: true);
    }

    public static void HandleVoteResponse(RaftState raft, Message response)
    {
        if (raft.Role == Role.Candidate)
            RecordVote(raft, response.From, isGranted: !response.Reject);
    }

    public static void HandlePreVoteResponse(RaftState raft, Message response)
    {
        // Ignore a granted pre-vote for a different term, because it belongs to an earlier campaign.
        if (raft.Role == Role.PreCandidate && (response.Reject || response.Term == raft.CurrentTerm.Next))
            RecordVote(raft, response.From, isGranted: !response.Reject);
    }

    /// <summary>
    /// Shortens the election timeout if the leader's host refuses connections, which indicates that the leader is not running. The full
    /// timeout is needed only to distinguish a slow leader from a stopped one. If the leader is in fact running, the other members still
    /// hear from the leader and ignore the pre-vote, and this member follows the leader again after the next heartbeat.
    /// </summary>
    public static void HandleConnectionRefused(RaftState raft, MemberId member)
    {
        if (raft.Role == Role.Follower && raft.LeaderId == member)
            raft.LoseLeader();
    }

    /// <summary>
    /// Asks the other voters whether they would vote for this member, so that it enters a new term only if it can win.
    /// </summary>
    private static void StartPreVote(RaftState raft)
    {
        if (!raft.Rules.UsesPreVote)
        {
            StartElection(raft, isTransfer: false);
            return;
        }

        raft.BecomePreCandidate();
        SendVoteRequests(raft, MessageKind.PreVoteRequest, raft.CurrentTerm.Next, context: 0);
        RecordVote(raft, raft.Id, isGranted: true);
    }

    private static void SendVoteRequests(RaftState raft, MessageKind kind, Term term, ulong context)
    {
        raft.Votes.Clear();
        foreach (var voter in raft.Configuration.Voters)
        {
            if (voter != raft.Id)
                raft.Send(new Message { Kind = kind, From = raft.Id, To = voter, Term = term, Log = raft.Log.Last, Context = context });
        }
    }

    private static void RecordVote(RaftState raft, MemberId voter, bool isGranted)
    {
        if (!raft.Rules.CountsInQuorum(raft.Configuration, voter))
            return;
        raft.Votes.TryAdd(voter, isGranted);
        var voters = raft.Configuration.Voters.Count;
        var quorum = raft.Rules.QuorumSize(voters);
        var granted = raft.Votes.Count(static vote => vote.Value);
        var rejected = raft.Votes.Count - granted;
        if (granted >= quorum)
        {
            if (raft.Role == Role.PreCandidate)
                StartElection(raft, isTransfer: false);
            else
                StartLeading(raft);
        }
        else if (rejected > voters - quorum)
        {
            raft.BecomeFollower(raft.CurrentTerm, MemberId.None);
        }
    }

    /// <summary>
    /// Becomes the leader and appends an empty entry. Once this entry is committed, so are all earlier ones, which the leader cannot commit
    /// by counting replicas (Raft paper, §5.4.2 and §8).
    /// </summary>
    private static void StartLeading(RaftState raft)
    {
        var leader = raft.BecomeLeader();
        Diagnosis.MeasureRoom(raft, leader);
        leader.PendingRemoval = Membership.FindPendingRemoval(raft);
        LeaderLog.Append(raft, leader, EntryKind.Command, ReadOnlyMemory<byte>.Empty);
        CommitRule.AcknowledgeOwnLog(raft);
    }
}
