// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules for progress despite a sick member. <see cref="SickMemberSimulator"/> detects them.</summary>
internal static class SicknessMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        Broken("a member is left behind even if all disks are slow", new LeftBehindWithoutComparison()),
        Broken("a slow leader stays", new NeverSlow()),
        Broken("a leader is slow even if all disks are slow", new SlowWithoutComparison()),
        Broken("a leader whose entries reach no quorum stays", new NeverCutOff()),
        Broken("slow votes do not extend an election", new FixedElectionTimer()),
        new("the log is only as long as its part in memory", new NoSpareLog(), NeedsSickMembers: true),
        new("the log moves on during a snapshot transfer", new HoldsNoEntries(), NeedsSickMembers: true),
    ];

    private static Mutation Broken(string name, ConsensusRules rules) => new(name, new WithRules(rules), NeedsSickMembers: true);

    private sealed class WithRules(ConsensusRules rules) : Components
    {
        public override ConsensusRules Rules => rules;
    }

    private sealed class LeftBehindWithoutComparison : ConsensusRules
    {
        public override bool IsLeftBehind(int wait, int commitDelay, int limit) => wait > limit;
    }

    private sealed class NoSpareLog : Components
    {
        public override ISpareLog? SpareLog(SimulatedLog log) => null;
    }

    private sealed class HoldsNoEntries : Components
    {
        public override SpaceReport Space(SpaceReport report) => report with { HeldLogBytes = 0 };
    }

    private sealed class NeverSlow : ConsensusRules
    {
        public override bool IsSlow(int writeDelay, int commitDelay, int heartbeat) => false;
    }

    private sealed class SlowWithoutComparison : ConsensusRules
    {
        public override bool IsSlow(int writeDelay, int commitDelay, int heartbeat) => writeDelay > heartbeat;
    }

    private sealed class NeverCutOff : ConsensusRules
    {
        public override bool IsCutOff(int served, int fit, int quorum) => false;
    }

    private sealed class FixedElectionTimer : ConsensusRules
    {
        public override bool RunsElectionTimer(bool isSyncingVote) => true;

        public override int ElectionBackoff(int termsWithoutLeader) => 1;
    }
}
