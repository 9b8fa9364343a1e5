// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus.State;

namespace Raft.Consensus.Rules;

/// <summary>Makes a sick leader transfer its leadership. A leader without a healthier successor stays.</summary>
internal static class Resignation
{
    public static void Tick(RaftState raft, LeaderState leader)
    {
        if (leader.TransferTarget != MemberId.None || !WouldHelp(raft, leader) || FindSuccessor(raft, leader) is not { } successor)
            return;

        if (Diagnosis.Of(raft) == Ailment.SlowDisk)
            raft.Health.SlowResignationPause = raft.Options.SlowResignationPauseTicks;
        LeadershipTransfer.Start(raft, successor.Id);
    }

    private static bool WouldHelp(RaftState raft, LeaderState leader) => leader.IsCutOff || Diagnosis.Of(raft) switch
    {
        Ailment.DamagedStore or Ailment.StalledStore => true,

        // The others must be able to commit, and thus to elect a leader, without this member's disk.
        Ailment.StalledDisk => raft.Health.Log.IsLate,

        // A slow leader still serves, and its successor may turn out to be no faster.
        Ailment.SlowDisk => raft.Health.SlowResignationPause == 0,
        _ => false,
    };

    /// <summary>Prefers the longest log, because a leader that is cut off cannot bring its successor up to date.</summary>
    private static Progress? FindSuccessor(RaftState raft, LeaderState leader) => leader.Members
        .Where(member => member.Id != raft.Id && member.IsFit && member.Match >= raft.CommitIndex)
        .Where(member => member.Health is not null) // until its first report, a member may be just as sick
        .Where(member => Diagnosis.Of(raft) switch
        {
            Ailment.SlowDisk => member.Ailment == Ailment.None,

            // If all volumes are full, all stores stall, but each member notices that at another moment.
            Ailment.StalledStore => member.Health is not { } report || report.Applied > raft.LastApplied,
            _ => true,
        })
        .MaxBy(static member => (member.Match, member.Ailment == Ailment.None));
}
