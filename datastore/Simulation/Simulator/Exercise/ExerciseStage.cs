// SPDX-License-Identifier: Apache-2.0

using Rules = Raft.Consensus.ConsensusRules;

namespace Raft.Simulation.Exercise;

/// <summary>One part of the exercise.</summary>
/// <param name="Hints">A hint for each of the stage's decisions, by the name of its method in <see cref="Rules"/>.</param>
internal sealed record ExerciseStage(string Name, string Question, string Reading, OrderedDictionary<string, string> Hints)
{
    public static IReadOnlyList<ExerciseStage> All { get; } =
    [
        new(
            "elections", "How do members agree on one leader, and how do they know that it has every committed entry?",
            "paper, §5.2, §5.4.1", new()
            {
                [nameof(Rules.QuorumSize)] =
                    "Any two quorums must share a member, and as many members as possible must be free to fail. Try 3 and 4 voters.",
                [nameof(Rules.VoteInNewTerm)] = "A vote belongs to one term. Can a member still campaign if it brings its old vote along?",
                [nameof(Rules.CanVoteFor)] = "Two quorums share a member. What must that member refuse, so that only one candidate wins?",
                [nameof(Rules.IsUpToDate)] =
                    "A long log can be full of entries that were never committed. Which field decides first? And equal logs must do.",
                [nameof(Rules.UsesPreVote)] = "An isolated member times out repeatedly. What happens to its term, and on its return?",
                [nameof(Rules.HasActiveQuorum)] = "The leader is already counted. It should stay exactly as long as it could commit.",
            }),
        new("replication", "How do the logs become equal, and when is an entry safe?", "paper, §5.3, §5.4.2", new()
        {
            [nameof(Rules.MatchesPrevious)] = "An index and a term together identify an entry. Having some entry there is not enough.",
            [nameof(Rules.Conflicts)] =
                "Requests can arrive late and twice, so an equal entry must stay. A wrong entry can have a higher or a lower term.",
            [nameof(Rules.CanCommit)] = "In figure 8, an entry is on a majority and is still overwritten. Which leader had created it?",
        }),
        new("persistence", "What must be on disk before a member acts on it?", "paper, figure 2; thesis, §3.8, §10.2.1", new()
        {
            [nameof(Rules.DependsOnWrite)] =
                "Which messages are promises that a crash could make the sender forget? A candidate also promises to use a term only once.",
            [nameof(Rules.LeaderMatch)] = "The leader can lose power like any member. A single voter must still be able to commit.",
            [nameof(Rules.ApplyLimit)] =
                "Followers can commit an entry before this member's disk has it. And an entry on its disk can still be replaced.",
        }),
        new(
            "reads", "How does a leader serve a read without a log entry, and never return stale data?", "paper, §8; thesis, §6.4", new()
            {
                [nameof(Rules.CanRead)] = "A new leader has all committed entries. When does it learn which of its entries these are?",
                [nameof(Rules.NeedsReadRound)] = "A leader that is cut off does not know that it has a successor. How can it find out?",
                [nameof(Rules.NextReadRound)] = "A response can be delayed for seconds. It must never pass for one to a later round.",
            }),
        new(
            "membership", "How do members join and leave, one at a time, without two leaders in one term?",
            "paper, §6; thesis, §4.1, §4.2", new()
            {
                [nameof(Rules.CountsInQuorum)] = "The size of a quorum follows from the number of voters. A learner is still catching up.",
                [nameof(Rules.CanChangeMembers)] =
                    "Quorums overlap across one change, but not across two. When has the previous change taken effect?",
                [nameof(Rules.CanLead)] = "A leader can commit its own removal. Most changes, though, concern other members.",
            }),
        new("snapshots", "How does a member catch up after the leader has discarded the entries that it needs?", "paper, §7", new()
        {
            [nameof(Rules.IsNewerSnapshot)] = "A snapshot can arrive late. What would the follower lose by installing it then?",
        }),
    ];
}
