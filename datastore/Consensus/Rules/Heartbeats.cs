// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Runs the leader's periodic tasks. The leader sends heartbeats, and steps down if it has not heard from a quorum for an election timeout
/// ("check quorum"; Raft thesis, §6.2). Otherwise, clients would keep waiting for an isolated leader.
/// </summary>
internal static class Heartbeats
{
    public static void Tick(RaftState raft, LeaderState leader)
    {
        if (raft.ElectionElapsed >= raft.Options.ElectionTicks)
        {
            raft.ResetElectionElapsed();
            if (!HasActiveQuorum(raft, leader))
            {
                raft.BecomeFollower(raft.CurrentTerm, MemberId.None);
                return;
            }
        }

        LeadershipTransfer.Tick(raft, leader);
        Resignation.Tick(raft, leader);
        Snapshots.Tick(raft, leader);
        if (++leader.HeartbeatElapsed >= raft.Options.HeartbeatTicks)
        {
            leader.HeartbeatElapsed = 0;
            foreach (var member in leader.Members)
                member.DetectLosses(raft.Log.Last.Index);
            SendRequests(raft, leader);
        }
    }

    /// <summary>Sends a heartbeat to all other members. Their responses also confirm the latest ReadIndex round.</summary>
    public static void SendRequests(RaftState raft, LeaderState leader)
    {
        foreach (var member in leader.Members)
        {
            if (member.Id == raft.Id)
                continue;
            raft.Send(new Message
            {
                Kind = MessageKind.HeartbeatRequest,
                From = raft.Id,
                To = member.Id,
                Term = raft.CurrentTerm,

                // Cap the commit index at the match index, because the member's later entries may be missing or conflicting.
                Commit = LogIndex.Min(member.Match, Membership.CommitIndexFor(raft, member)),
                Context = raft.ReadRound,
                Health = Diagnosis.Report(raft, member),
            });
        }
    }

    public static void HandleRequest(RaftState raft, Message request)
    {
        raft.ReceiveLeaderCommit(request.Commit);
        CommitRule.FollowLeaderCommit(raft, request.Commit);
        Diagnosis.HandleLeaderReport(raft, request.Health);
        Respond(raft, request.From, request.Context);
    }

    public static void HandleResponse(RaftState raft, Message response)
    {
        if (raft.LeaderState is not { } leader || leader.Find(response.From) is not { } member)
            return;
        member.RecordHeartbeatResponse();
        Diagnosis.HandleFollowerReport(raft, member, response.Health);
        member.RecordDurableCommit(response.Commit);
        LeadershipTransfer.TryFinish(raft, member);
        ReadIndex.Confirm(raft, member, response.Context);
    }

    public static void Respond(RaftState raft, MemberId leader, ulong readRound) => raft.Send(new Message
    {
        Kind = MessageKind.HeartbeatResponse,
        From = raft.Id,
        To = leader,
        Term = raft.CurrentTerm,
        Commit = raft.Writes.DurableCommit,
        Context = readRound,
        Health = Diagnosis.Report(raft),
    });

    /// <summary>Whether a quorum, including this member, has been active since the last check.</summary>
    private static bool HasActiveQuorum(RaftState raft, LeaderState leader)
    {
        var active = 0;
        foreach (var member in leader.Members)
        {
            if (member.IsVoter && (member.Id == raft.Id || member.RecentlyActive))
                active++;
            member.StartActivityPeriod();
        }

        return raft.Rules.HasActiveQuorum(active, raft.Rules.QuorumSize(raft.Configuration.Voters.Count));
    }
}
