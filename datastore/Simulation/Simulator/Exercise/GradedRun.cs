// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Simulation.Members;
using Raft.Simulation.Timeline;
using Raft.World.Checks;

namespace Raft.Simulation.Exercise;

internal enum GradedRunKind
{
    /// <summary>Nothing fails, so a leader must stay, and membership changes must succeed.</summary>
    NoFaults,

    /// <summary>Many things fail, and then all recover.</summary>
    PassingFaults,

    /// <summary>Leaders are cut off in quick succession, so the logs have conflicting entries from many terms.</summary>
    ChangingLeaders,

    /// <summary>A minority fails for good, so the rules must not need every member.</summary>
    LastingFaults,
}

/// <summary>One run of the simulator with a learner's answers.</summary>
internal sealed record GradedRun(GradedRunKind Kind, ulong Seed)
{
    private static readonly SafetyRule StableLeader = new(
        "Stable Leader", "While nothing fails, a leader stays until it is removed, because each election interrupts the clients.");

    /// <summary>The core stops a member just before it would violate these properties, so the checkers never see the violation.</summary>
    private static readonly (string Symptom, SafetyRule Property, string Event)[] Prevented =
    [
        ("must not vote for", SafetyRule.SingleVote, "a member is about to vote although it already has a vote in this term"),
        ("has no entry", SafetyRule.LogMatching, "a member has accepted entries that do not continue its log"),
        ("two leaders", SafetyRule.ElectionSafety, "a member hears from a second leader"),
        ("does not continue the log", SafetyRule.DurableApply, "a member has applied an entry before it was on its disk"),
    ];

    public string Description => Kind switch
    {
        GradedRunKind.NoFaults => "without faults",
        GradedRunKind.PassingFaults => "with crashes, partitions and lost messages",
        GradedRunKind.ChangingLeaders => "with many changes of the leader",
        _ => "in which a minority never recovers",
    };

    /// <summary>Returns the violation, or null if the answers to the named decisions have passed.</summary>
    public SafetyViolationException? Execute(ConsensusRules answers, IEnumerable<string> decisions, TimelineRecorder? timeline = null)
    {
        var isCalm = Kind == GradedRunKind.NoFaults;
        var components = new WithRules(isCalm ? new CalmRules(answers, decisions) : new MixedRules(answers, decisions), Kind);
        ISimulator? simulator = null;
        var failure = RunFailure.Catch(() =>
        {
            simulator = ISimulator.Create(
                Kind == GradedRunKind.LastingFaults, Seed, components, keepsTrace: timeline is not null, timeline);
            simulator.Run();
            SafetyChecker.Verify(!isCalm || simulator.Summary.Changes > 1, SafetyRule.Progress, $"the membership cannot be changed");
        });
        if (failure is null)
            return null;

        var violation = Name(failure);
        timeline?.Violation(simulator?.Now ?? 0, violation.Member, violation.Rule.Name, violation.Message);
        return violation;
    }

    private static SafetyViolationException Name(Exception failure)
    {
        var violation = failure as SafetyViolationException ?? new(SafetyRule.InternalInvariant, failure.Message, cause: failure);
        var (_, property, plain) = Prevented.FirstOrDefault(one => violation.Observation.Contains(one.Symptom, StringComparison.Ordinal));
        return violation.Rule == SafetyRule.InternalInvariant && property is not null
            ? new(property, $"{plain} ({violation.Observation})", violation.Member, violation)
            : violation;
    }

    private sealed class WithRules(ConsensusRules rules, GradedRunKind kind) : Components
    {
        public override ConsensusRules Rules => rules;

        public override RunSettings Settings(RunSettings drawn) => kind switch
        {
            GradedRunKind.NoFaults => drawn.WithoutFaults() with { Voters = 3, ChangeChance = 500 },
            GradedRunKind.ChangingLeaders => drawn.WithoutFaults() with
            {
                Voters = 3,
                PartitionChance = 1_500,
                CrashChance = 500,
                DelayMilliseconds = 50,
                SyncMilliseconds = 10,
                RestartChance = 5_000,
                ClogChance = 0,
                ChangeChance = 0,
                Clients = 6,
                ReadChance = 0,
                PrefersLeaderChance = 9_000,
                ThinkMilliseconds = 300,
                Watchers = 0,
                LeaseHolders = 0,
                SnapshotEntries = 200,
                DurationMilliseconds = 40_000,
            },
            _ => drawn,
        };
    }

    private sealed class CalmRules(ConsensusRules answers, IEnumerable<string> decisions) : MixedRules(answers, decisions)
    {
        public override bool HasActiveQuorum(int active, int quorum) =>
            base.HasActiveQuorum(active, quorum) || StepDown(active >= quorum, $"{active} voters respond, and {quorum} are a quorum");

        public override bool CanLead(Configuration configuration, MemberId member) =>
            base.CanLead(configuration, member) || StepDown(configuration.Voters.Contains(member), "it is still a voter");

        private static bool StepDown(bool isNeedless, string why) =>
            isNeedless ? throw new SafetyViolationException(StableLeader, $"the leader steps down, although {why}") : false;
    }
}
