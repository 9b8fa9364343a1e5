// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>
/// Transfers leadership to another voter (Raft thesis, §3.10). The leader rejects new proposals, waits until the target has caught up,
/// and asks the target to campaign. The transfer is aborted after an election timeout.
/// </summary>
internal static class LeadershipTransfer
{
    public static TransferResult Start(RaftState raft, MemberId target)
    {
        if (raft.LeaderState is not { } leader)
            return TransferResult.NotLeader;
        if (target == raft.Id)
            return TransferResult.AlreadyLeader;
        if (leader.Find(target) is not { IsVoter: true } member)
            return TransferResult.NotVoter;
        if (leader.TransferTarget != target)
        {
            leader.TransferTarget = target;
            leader.TransferElapsed = 0;
            TryFinish(raft, member);
        }

        return TransferResult.Started;
    }

    /// <summary>
    /// Asks the target to campaign if it has caught up, or cannot, because the leader is cut off. The leader calls this for each response,
    /// so a lost request is resent.
    /// </summary>
    public static void TryFinish(RaftState raft, Progress member)
    {
        if (member.Id == raft.LeaderState!.TransferTarget && (member.Match == raft.Log.Last.Index || CannotCatchUp(raft, member)))
            SendTimeoutNow(raft, member.Id);
    }

    public static void Tick(RaftState raft, LeaderState leader)
    {
        if (leader.TransferTarget != MemberId.None && ++leader.TransferElapsed >= raft.Options.ElectionTicks)
            leader.TransferTarget = MemberId.None;
    }

    public static void SendTimeoutNow(RaftState raft, MemberId target) => raft.Send(new Message
    {
        Kind = MessageKind.TimeoutNow,
        From = raft.Id,
        To = target,
        Term = raft.CurrentTerm,
        Health = Diagnosis.Report(raft),
    });

    public static void HandleTimeoutNow(RaftState raft, Message request)
    {
        Diagnosis.HandleLeaderReport(raft, request.Health);
        raft.IsCampaignRequested = raft.Role != Role.Leader;
        CampaignIfRequested(raft);
    }

    /// <summary>
    /// Campaigns without a pre-vote if the leader has requested it. The campaign is delayed until all committed configuration changes have
    /// taken effect. This delay occurs when a leader removes itself, because it sends its final commit index and TimeoutNow in quick
    /// succession.
    /// </summary>
    public static void CampaignIfRequested(RaftState raft)
    {
        if (!raft.IsCampaignRequested || !Election.CanCampaign(raft))
            return;
        raft.IsCampaignRequested = false;
        Election.StartElection(raft, isTransfer: true);
    }

    private static bool CannotCatchUp(RaftState raft, Progress member) =>
        raft.LeaderState!.IsCutOff && member.StarvedTicks > raft.Options.ElectionTicks;
}
