// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using static Raft.World.Rules.RuleTopic;

namespace Raft.World.Rules;

/// <summary>The consensus rules that the simulator and the lab can break, one at a time.</summary>
internal static class BrokenRules
{
    public static IReadOnlyList<BrokenRule> All { get; } =
    [
        new(Persistence, "term-not-persisted", "terms are not persisted", "Rules/Persistence.cs#StartWrite#new HardState")
        {
            Persist = static state => state with { Term = new Term(1), Vote = MemberId.None },
            Example = "members=3&do=1500+crash+1,1600+start+1&at=2000",
        },
        Of(Persistence, "early-response", "votes and acknowledgements are sent before the sync", "DependsOnWrite",
            new RespondsBeforeSync()),
        Of(Persistence, "early-apply", "entries are applied before the sync", "ApplyLimit", new AppliesUnsyncedEntries(),
            "members=3&do=10+timeout+1,1000+stall+1+3000,1100+put+a&at=1800"),
        Of(Membership, "learners-count", "learners count towards the quorum", "CountsInQuorum", new LearnersCount(),
            "members=3&do=2177+add+4,3207+put+g,3255+cut+1+2+/+3+4&at=6991"),
        Of(Elections, "half-quorum", "half of the voters are a quorum", "QuorumSize", new HalfIsQuorum()),
        Of(Reads, "no-read-round", "reads skip the ReadIndex round", "NeedsReadRound", new SkipsReadIndex()),
        Of(Reads, "early-read", "a new leader serves reads before it has committed an entry of its term", "CanRead", new ReadsTooEarly(),
            "members=5&do=203+stall+3+1500,2661+crash+1,4928+put+u,5053+lead+5,5518+get+5&at=6002"),
        Of(Elections, "outdated-candidate", "members vote for candidates with an outdated log", "IsUpToDate", new VotesForOutdatedLogs()),
        Of(Elections, "many-votes", "members vote for several candidates in one term", "CanVoteFor", new VotesRepeatedly(),
            "members=5&do=429+timeout+5&at=966"),
        Of(Replication, "no-consistency-check", "followers append entries without the consistency check", "MatchesPrevious",
            new SkipsConsistencyCheck(),
            "members=4&do=2369+add+5&at=2982"),
        Of(Membership, "concurrent-changes", "several configuration changes are in progress at once", "CanChangeMembers",
            new AllowsConcurrentChanges()),
        Of(Membership, "removed-leader", "a removed leader does not step down", "CanLead", new RemovedLeaderStays(),
            "members=3&do=10+timeout+1,1500+remove+1&at=2500"),
        Of(Replication, "commit-earlier-terms", "entries of earlier terms are committed by counting replicas", "CanCommit",
            new CommitsEarlierTerms()),
        new(Persistence, "vote-not-persisted", "votes are not persisted", "Rules/Persistence.cs#StartWrite#new HardState")
        {
            Persist = static state => state with { Vote = MemberId.None },
        },
        Of(Persistence, "early-count", "the leader counts its own entries before the sync", "LeaderMatch", new CountsOwnUnsyncedEntries(),
            "members=3&do=10+timeout+1,1000+crash+3,1100+put+a,1110+put+b,1121+stall+1+3000&at=2200"),
        Of(Reads, "reused-read-round", "all ReadIndex rounds have the same number", "NextReadRound", new ReusesReadRound(),
            "members=5&do=10+timeout+1,1000+put+a,1500+crash+2,2000+get+1,3000+cut+1+2+/+3+4+5,5150+timeout+3,5700+put+b,"
            + "6050+start+2,6050+get+1&at=6600"),
        Of(Replication, "stale-snapshot", "a stale snapshot replaces a newer log", "IsNewerSnapshot", new InstallsStaleSnapshots(),
            "members=3&do=10+timeout+1,1000+crash+3,1100+put+a,1500+compact+1,1600+start+3,2200+twice+SnapshotRequest+1+3,"
            + "2200+hold+SnapshotRequest+1+3,2600+put+b,3400+now+SnapshotRequest+1+3&at=3800"),
        Of(Elections, "no-pre-vote", "candidates skip the pre-vote", "UsesPreVote", new SkipsPreVote()),
        Of(Elections, "no-check-quorum", "a leader without an active quorum does not step down", "HasActiveQuorum",
            new LeadsWithoutQuorum(),
            "members=3&do=10+timeout+1,1000+cut+1+/+2+3&at=6000"),
        Of(Replication, "truncate-matching", "a delayed append request truncates newer entries", "Conflicts", new TruncatesNewerEntries(),
            "members=5&do=1279+put+n,1301+put+a&at=2164"),
        Of(Elections, "vote-kept", "the vote of a term is kept in the next term", "VoteInNewTerm", new KeepsVoteInNextTerm(),
            "members=3&do=2000+lead+1&at=2500"),
        Of(Elections, "heartbeats-suffice", "a leader with a stalled disk does not step down", "IsLeftBehind", new NeverLeftBehind()) with
        {
            IsAboutSickMembers = true,
        },
        .. FollowerReadRules.All,
        .. RarelyHarmfulRules.All,
    ];

    /// <summary>The rules for which <c>make check</c> must find a counterexample.</summary>
    public static IReadOnlyList<BrokenRule> Checked { get; } = [.. All.Where(static rule => rule.Situation is not null)];

    /// <summary>The baseline in which no rule is broken.</summary>
    public static BrokenRule None { get; } = new(default, "", "all rules hold", "");

    /// <exception cref="FormatException">No rule has this ID.</exception>
    public static BrokenRule Find(string id) => id.Length == 0
        ? None
        : All.FirstOrDefault(rule => rule.Id == id) ?? throw new FormatException($"unknown rule '{id}'");

    private static BrokenRule Of(RuleTopic topic, string id, string name, string method, ConsensusRules rules, string example = "") =>
        new(topic, id, name, $"ConsensusRules.cs#{method}") { Rules = rules, Example = example };

    private sealed class RespondsBeforeSync : ConsensusRules
    {
        public override bool DependsOnWrite(Message message) => message.Kind == MessageKind.VoteResponse && message.From == message.To;
    }

    private sealed class CountsOwnUnsyncedEntries : ConsensusRules
    {
        public override LogIndex LeaderMatch(LogIndex durable, LogIndex last) => last;
    }

    private sealed class AppliesUnsyncedEntries : ConsensusRules
    {
        public override LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => commit;
    }

    private sealed class LearnersCount : ConsensusRules
    {
        public override bool CountsInQuorum(Configuration configuration, MemberId member) => configuration.Contains(member);
    }

    private sealed class HalfIsQuorum : ConsensusRules
    {
        public override int QuorumSize(int voters) => Math.Max(1, voters / 2);
    }

    private sealed class CommitsEarlierTerms : ConsensusRules
    {
        public override bool CanCommit(Term entryTerm, Term currentTerm) => true;
    }

    private sealed class SkipsReadIndex : ConsensusRules
    {
        public override bool NeedsReadRound(int quorum) => false;
    }

    private sealed class ReadsTooEarly : ConsensusRules
    {
        public override bool CanRead(Term committedTerm, Term currentTerm) => true;
    }

    private sealed class ReusesReadRound : ConsensusRules
    {
        public override ulong NextReadRound(ulong round) => 1;
    }

    private sealed class VotesForOutdatedLogs : ConsensusRules
    {
        public override bool IsUpToDate(EntryId candidateLast, EntryId last) => true;
    }

    private sealed class VotesRepeatedly : ConsensusRules
    {
        public override bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) => true;
    }

    private sealed class SkipsConsistencyCheck : ConsensusRules
    {
        public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => true;
    }

    private sealed class InstallsStaleSnapshots : ConsensusRules
    {
        public override bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => true;
    }

    private sealed class AllowsConcurrentChanges : ConsensusRules
    {
        public override bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) => true;
    }

    private sealed class RemovedLeaderStays : ConsensusRules
    {
        public override bool CanLead(Configuration configuration, MemberId member) => true;
    }

    private sealed class SkipsPreVote : ConsensusRules
    {
        public override bool UsesPreVote => false;
    }

    private sealed class LeadsWithoutQuorum : ConsensusRules
    {
        public override bool HasActiveQuorum(int active, int quorum) => true;
    }

    private sealed class NeverLeftBehind : ConsensusRules
    {
        public override bool IsLeftBehind(int wait, int commitDelay, int limit) => false;
    }

    private sealed class TruncatesNewerEntries : ConsensusRules
    {
        public override bool Conflicts(Term newTerm, Term existingTerm) => true;
    }

    private sealed class KeepsVoteInNextTerm : ConsensusRules
    {
        public override MemberId VoteInNewTerm(MemberId previousVote) => previousVote;
    }
}
