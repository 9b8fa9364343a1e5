// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using static Raft.World.Rules.RuleTopic;

namespace Raft.World.Rules;

/// <summary>Broken rules that do harm only in a few orders of events. The examples are those that <c>make check</c> finds.</summary>
internal static class RarelyHarmfulRules
{
    public static IReadOnlyList<BrokenRule> All { get; } =
    [
        new(Persistence, "early-vote-request", "vote requests are sent before the sync",
            "ConsensusRules.cs#DependsOnWrite")
        {
            Rules = new RequestsVotesBeforeSync(),
            Situation = "unsynced-entry",
            Example = "members=3&do=10+timeout+1,1000+stall+3+9000,1000+put+a,1350+freeze,1450+timeout+3,1550+suspect+2,"
                + "1650+now+PreVoteRequest+3+2,1750+twice+PreVoteResponse+2+3,1850+now+PreVoteResponse+2+3,"
                + "1950+now+VoteRequest+3+2,2050+sync+2,2150+power+3,2250+start+3,2350+timeout+3,2450+now+PreVoteResponse+2+3,"
                + "2550+sync+3,2650+now+VoteResponse+2+3&at=2950",
        },
        new(Membership, "early-campaign", "members campaign before committed changes take effect",
            "ConsensusRules.cs#DelaysCampaign")
        {
            Rules = new CampaignsWithOldVoters(),
            Situation = "slow-apply",
            Example = "members=3&do=10+timeout+1,900+lag+3,1000+put+a,1100+voter+4,2500+voter+5,4000+cut+1+4+5+/+2+3,4010+put+b,"
                + "4600+timeout+3,4700+suspect+2&at=5370",
        },
        new(Membership, "early-change", "a change takes effect before its commit index is synced",
            "ConsensusRules.cs#IsCommitDurable")
        {
            Rules = new ChangesBeforeSync(),
            Situation = "remove-follower-of-2",
            Example = "members=2&do=10+timeout+1,1400+remove+2+1,1900+power+1,2100+recover&at=66427",
        },
        new(Membership, "unknown-removal", "a leader applies a removal before the others know of it",
            "ConsensusRules.cs#IsRemovalKnown")
        {
            Rules = new RemovesUnannounced(),
            Situation = "remove-leader-of-2",
            Example = "members=2&do=10+timeout+1,1300+freeze,1400+remove+1+1,1500+sync+1,1600+now+AppendRequest+1+2,1700+sync+2,"
                + "1800+power+1,1900+power+2,2000+recover&at=66344",
        },
        new(Membership, "unconfirmed-removal", "a follower applies its own removal without a leader",
            "ConsensusRules.cs#IsRemovalConfirmed")
        {
            Rules = new LeavesUnconfirmed(),
            Situation = "remove-leader-of-2",
            Example = "members=2&do=10+timeout+1,1300+freeze,1400+remove+1+1,1500+sync+1,1600+now+AppendRequest+1+2,1700+sync+2,"
                + "1800+now+AppendResponse+2+1,1900+sync+1,2000+power+1,2200+recover&at=66544",
        },
        new(Membership, "early-confirmation", "a leader confirms a removal before it has applied it",
            "ConsensusRules.cs#CommitIndexForRemoved")
        {
            Rules = new ConfirmsRemovalEarly(),
            Situation = "remove-follower-of-2",
            Example = "members=2&do=10+timeout+1,1300+freeze,1400+remove+2+1,1500+sync+1,1600+now+AppendRequest+1+2,1700+sync+2,"
                + "1800+now+AppendResponse+2+1,1900+now+AppendRequest+1+2,2100+power+1,2300+recover&at=66627",
        },
        new(Membership, "forgotten-changes", "a restarted member relies on its stored commit index",
            "ConsensusRules.cs#RecoveredCommitIndex")
        {
            Rules = new TrustsStoredCommit(),
            Situation = "two-changes",
            Example = "members=3&do=10+timeout+1,900+stall+3+9000,1000+put+a,1100+voter+4,2500+voter+5,4000+cut+1+4+5+/+2+3,"
                + "4010+put+b,4500+freeze,4600+tear+3,4700+start+3,4800+timeout+3,4900+suspect+2,5000+now+PreVoteRequest+3+2,"
                + "5100+now+PreVoteResponse+2+3,5200+recover&at=5702",
        },
        new(Membership, "removed-candidate", "a candidate continues its campaign after its own removal",
            "ConsensusRules.cs#CanKeepCampaigning")
        {
            Rules = new CampaignsAfterRemoval(),
            Situation = "remove-successor",
            Example = "v=1&members=2&do=10+timeout+1,900+lag+2,1000+put+a,1500+freeze,1600+remove+2+1,1700+sync+1,1800+lead+2+1,"
                + "1900+now+AppendRequest+1+2,2000+sync+2,2100+now+AppendResponse+2+1,2200+sync+1,2300+put+b+1,2400+sync+1,"
                + "2500+now+AppendRequest+1+2,2600+sync+2,2700+now+TimeoutNow+1+2,2800+sync+2,2900+now+VoteRequest+2+1,"
                + "3000+apply+2,3100+now+VoteResponse+1+2&at=3400",
        },
        new(Reads, "any-term-confirms", "a request from any term confirms the leader", "ConsensusRules.cs#ConfirmsTerm")
        {
            Rules = new AnyTermConfirms(),
            Situation = "follower-read",
            Example = "v=1&members=3&do=10+timeout+1,1300+freeze,1400+timeout+2,1500+suspect+3,1600+now+PreVoteRequest+2+3,"
                + "1700+now+PreVoteResponse+3+2,1800+sync+2,1900+now+VoteRequest+2+3,2000+sync+3,2100+now+VoteResponse+3+2,"
                + "2200+sync+2,2300+now+AppendRequest+2+3,2400+sync+3,2500+now+AppendResponse+3+2,2600+ask+2,"
                + "2700+answer+2+1&at=3000",
        },
    ];

    private sealed class AnyTermConfirms : ConsensusRules
    {
        public override bool ConfirmsTerm(Term senderTerm, Term currentTerm) => true;
    }

    private sealed class RequestsVotesBeforeSync : ConsensusRules
    {
        public override bool DependsOnWrite(Message message) => message.Kind != MessageKind.VoteRequest && base.DependsOnWrite(message);
    }

    private sealed class CampaignsWithOldVoters : ConsensusRules
    {
        public override bool DelaysCampaign(ConfigurationChange change, MemberId member) => false;
    }

    private sealed class CampaignsAfterRemoval : ConsensusRules
    {
        public override bool CanKeepCampaigning(Configuration configuration, MemberId member) => true;
    }

    private sealed class ChangesBeforeSync : ConsensusRules
    {
        public override bool IsCommitDurable(LogIndex change, LogIndex durableCommit) => true;
    }

    private sealed class RemovesUnannounced : ConsensusRules
    {
        public override bool IsRemovalKnown(int informed, int remaining) => true;
    }

    private sealed class LeavesUnconfirmed : ConsensusRules
    {
        public override bool IsRemovalConfirmed(LogIndex removal, LogIndex leaderCommit) => true;
    }

    private sealed class ConfirmsRemovalEarly : ConsensusRules
    {
        public override LogIndex CommitIndexForRemoved(LogIndex commit, LogIndex removal) => commit;
    }

    private sealed class TrustsStoredCommit : ConsensusRules
    {
        public override LogIndex RecoveredCommitIndex(LogIndex persisted, LogIndex previousChange) => persisted;
    }
}
