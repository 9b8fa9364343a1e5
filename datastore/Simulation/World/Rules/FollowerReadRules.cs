// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using static Raft.World.Rules.RuleTopic;

namespace Raft.World.Rules;

/// <summary>Broken rules about a follower's request as its confirmation. The examples are those that <c>make check</c> finds.</summary>
internal static class FollowerReadRules
{
    public static IReadOnlyList<BrokenRule> All { get; } =
    [
        new(Reads, "learner-confirms", "a learner's request confirms the leader", "ConsensusRules.cs#CanConfirm")
        {
            Rules = new LearnerConfirms(),
            Situation = "read-by-learner",
            Example = "v=1&members=3&do=10+timeout+1,1000+add+4,2800+freeze,2900+timeout+2,3000+suspect+3,3100+now+PreVoteRequest+2+3,"
                + "3200+now+PreVoteResponse+3+2,3300+sync+2,3400+now+VoteRequest+2+3,3500+sync+3,3600+now+VoteResponse+3+2,"
                + "3700+sync+2,3800+now+AppendRequest+2+3,3900+sync+3,4000+now+AppendResponse+3+2,4100+ask+4,"
                + "4200+answer+4+1&at=4500",
        },
        new(Reads, "pair-confirms", "one request confirms the leader of five voters", "ConsensusRules.cs#IsPairQuorum")
        {
            Rules = new AnyPairConfirms(),
            Situation = "read-of-5",
            Example = "v=1&members=5&do=10+timeout+1,1000+cut+1+2+/+3+4+5,1100+suspect+4,1100+suspect+5,1100+timeout+3,2100+ask+2,"
                + "2200+answer+2+1&at=2500",
        },
        new(Reads, "early-answer", "a new leader responds to a request before its first commit", "ConsensusRules.cs#CanReadAtOnce")
        {
            Rules = new AnswersTooEarly(),
            Situation = "follower-read",
            Example = "v=1&members=3&do=10+timeout+1,1000+put+a,1300+freeze,1400+timeout+2,1500+suspect+3,1600+now+PreVoteRequest+2+3,"
                + "1700+now+PreVoteResponse+3+2,1800+sync+2,1900+now+VoteRequest+2+3,2000+sync+3,2100+now+VoteResponse+3+2,"
                + "2200+ask+3,2300+answer+3+2&at=2600",
        },
        new(Reads, "late-reads-join", "late reads join a follower's request", "ConsensusModule.cs#ConfirmLeader")
        {
            LateReadsJoin = true,
            Situation = "follower-read",
            Example = "v=1&members=3&do=10+timeout+1,1300+freeze,1400+ask+2,1500+timeout+2,1600+suspect+3,1700+now+PreVoteRequest+2+3,"
                + "1800+now+PreVoteResponse+3+2,1900+sync+2,2000+now+VoteRequest+2+3,2100+sync+3,2200+now+VoteResponse+3+2,"
                + "2300+sync+2,2400+now+AppendRequest+2+3,2500+sync+3,2600+now+AppendResponse+3+2,2700+answer+2+1&at=3000",
        },
        new(Reads, "other-reads-confirmed", "a follower's request confirms other reads too", "ConsensusRules.cs#ConfirmedReads")
        {
            Rules = new ConfirmsOtherReads(),
            Situation = "two-reads",
            Example = "v=1&members=3&do=10+timeout+1,1300+freeze,1400+ask+2,1500+timeout+2,1600+suspect+3,1700+now+PreVoteRequest+2+3,"
                + "1800+now+PreVoteResponse+3+2,1900+sync+2,2000+now+VoteRequest+2+3,2100+sync+3,2200+now+VoteResponse+3+2,"
                + "2300+sync+2,2400+now+AppendRequest+2+3,2500+sync+3,2600+now+AppendResponse+3+2,2700+get+1,"
                + "2800+answer+2+1&at=3100",
        },
    ];

    private sealed class LearnerConfirms : ConsensusRules
    {
        public override bool CanConfirm(Configuration configuration, MemberId sender) => configuration.Contains(sender);
    }

    private sealed class AnyPairConfirms : ConsensusRules
    {
        public override bool IsPairQuorum(int voters) => true;
    }

    private sealed class AnswersTooEarly : ConsensusRules
    {
        public override bool CanReadAtOnce(Term committedTerm, Term currentTerm) => true;
    }

    private sealed class ConfirmsOtherReads : ConsensusRules
    {
        public override IReadOnlyList<ulong> ConfirmedReads(ulong request, IEnumerable<ulong> waiting) => [request, .. waiting];
    }
}
