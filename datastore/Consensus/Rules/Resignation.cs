// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Makes a sick leader transfer its leadership. A leader without a healthier successor stays.</summary>
internal static class Resignation
{
    public static void Tick(RaftState raft, LeaderState leader)
    {
        if (raft.Ailment == Ailment.None || leader.TransferTarget != MemberId.None)
            return;
        var successor = leader.Members
            .Where(member => member is { IsVoter: true, IsActive: true, Ailment: Ailment.None } && member.Id != raft.Id)
            .MaxBy(static member => member.Match);
        if (successor is not null && successor.Match >= raft.CommitIndex)
            LeadershipTransfer.Start(raft, successor.Id);
    }
}
