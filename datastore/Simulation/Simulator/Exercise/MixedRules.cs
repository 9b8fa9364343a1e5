// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Raft.Consensus;

namespace Raft.Simulation.Exercise;

/// <summary>Takes the named decisions from the learner's answers, and all others from the production rules.</summary>
internal class MixedRules(ConsensusRules answers, IEnumerable<string> decisions) : ConsensusRules
{
    private readonly HashSet<string> _decisions = [.. decisions];

    public override bool UsesPreVote => Select().UsesPreVote;

    public override int QuorumSize(int voters) => Select().QuorumSize(voters);

    public override MemberId VoteInNewTerm(MemberId previousVote) => Select().VoteInNewTerm(previousVote);

    public override bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) =>
        Select().CanVoteFor(candidate, votedFor, leader);

    public override bool IsUpToDate(EntryId candidateLast, EntryId last) => Select().IsUpToDate(candidateLast, last);

    public override bool HasActiveQuorum(int active, int quorum) => Select().HasActiveQuorum(active, quorum);

    public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => Select().MatchesPrevious(previousTerm, ownTerm);

    public override bool Conflicts(Term newTerm, Term existingTerm) => Select().Conflicts(newTerm, existingTerm);

    public override bool CanCommit(Term entryTerm, Term currentTerm) => Select().CanCommit(entryTerm, currentTerm);

    public override bool DependsOnWrite(Message message) => Select().DependsOnWrite(message);

    public override LogIndex LeaderMatch(LogIndex durable, LogIndex last) => Select().LeaderMatch(durable, last);

    public override LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => Select().ApplyLimit(commit, durable);

    public override bool CanRead(Term committedTerm, Term currentTerm) => Select().CanRead(committedTerm, currentTerm);

    /// <summary>
    /// A single voter's round would succeed at once, but the core waits for a response. Either answer is therefore right.
    /// </summary>
    public override bool NeedsReadRound(int quorum) => Select().NeedsReadRound(quorum) && quorum > 1;

    public override ulong NextReadRound(ulong round) => Select().NextReadRound(round);

    public override bool CountsInQuorum(Configuration configuration, MemberId member) => Select().CountsInQuorum(configuration, member);

    public override bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) =>
        Select().CanChangeMembers(lastChange, applied, committedTerm, currentTerm);

    public override bool CanLead(Configuration configuration, MemberId member) => Select().CanLead(configuration, member);

    public override bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => Select().IsNewerSnapshot(snapshot, commit);

    private ConsensusRules Select([CallerMemberName] string decision = "") => _decisions.Contains(decision) ? answers : Standard;
}
