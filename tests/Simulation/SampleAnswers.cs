// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.Simulation.Tests;

/// <summary>Answers as learners write them, for the tests of the grader.</summary>
internal static class SampleAnswers
{
    /// <summary>Correct, but in every stage some decisions differ from those of the production rules.</summary>
    public sealed class Different : ConsensusRules
    {
        public override int QuorumSize(int voters) => voters - ((voters - 1) / 2);

        public override bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) => votedFor == MemberId.None;

        public override bool IsUpToDate(EntryId candidateLast, EntryId last) =>
            (candidateLast.Term, candidateLast.Index).CompareTo((last.Term, last.Index)) >= 0;

        public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => ownTerm is { } own && own.Value == previousTerm.Value;

        public override bool CanCommit(Term entryTerm, Term currentTerm) => entryTerm >= currentTerm;

        public override bool DependsOnWrite(Message message) =>
            message.Kind is not (MessageKind.AppendRequest or MessageKind.HeartbeatRequest or MessageKind.HeartbeatResponse);

        public override bool NeedsReadRound(int quorum) => true;

        public override ulong NextReadRound(ulong round) => round + 10;

        public override bool CountsInQuorum(Configuration configuration, MemberId member) =>
            configuration.Contains(member) && !configuration.Learners.Contains(member);

        // A change takes effect only once it is committed, and it has the leader's term, so the check of the term is a precaution.
        public override bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) =>
            lastChange <= applied;

        public override bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => snapshot >= commit;
    }

    /// <summary>Avoids every risk by doing nothing.</summary>
    public sealed class Refusing : ConsensusRules
    {
        public override int QuorumSize(int voters) => voters;

        public override bool CanVoteFor(MemberId candidate, MemberId votedFor, MemberId leader) => false;

        public override bool IsUpToDate(EntryId candidateLast, EntryId last) => false;

        public override bool HasActiveQuorum(int active, int quorum) => false;

        public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => false;

        public override bool Conflicts(Term newTerm, Term existingTerm) => false;

        public override bool CanCommit(Term entryTerm, Term currentTerm) => false;

        public override LogIndex LeaderMatch(LogIndex durable, LogIndex last) => LogIndex.Zero;

        public override LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => LogIndex.Zero;

        public override bool CanRead(Term committedTerm, Term currentTerm) => false;

        public override ulong NextReadRound(ulong round) => round;

        public override bool CountsInQuorum(Configuration configuration, MemberId member) => false;

        public override bool CanChangeMembers(LogIndex lastChange, LogIndex applied, Term committedTerm, Term currentTerm) => false;

        public override bool CanLead(Configuration configuration, MemberId member) => false;

        public override bool IsNewerSnapshot(LogIndex snapshot, LogIndex commit) => false;
    }

    /// <summary>Each comparison is incomplete.</summary>
    public sealed class Partial : ConsensusRules
    {
        public override bool IsUpToDate(EntryId candidateLast, EntryId last) => candidateLast.Term >= last.Term;

        public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => ownTerm <= previousTerm;

        public override bool Conflicts(Term newTerm, Term existingTerm) => newTerm < existingTerm;
    }

    /// <summary>Almost right.</summary>
    public sealed class Plausible : ConsensusRules
    {
        public override int QuorumSize(int voters) => (voters + 1) / 2;

        public override bool IsUpToDate(EntryId candidateLast, EntryId last) => candidateLast.Index >= last.Index;

        public override bool HasActiveQuorum(int active, int quorum) => active > quorum;

        public override bool MatchesPrevious(Term previousTerm, Term? ownTerm) => ownTerm is not null;

        public override bool Conflicts(Term newTerm, Term existingTerm) => newTerm > existingTerm;

        public override bool DependsOnWrite(Message message) => message.Kind is MessageKind.AppendResponse;

        public override LogIndex ApplyLimit(LogIndex commit, LogIndex durable) => durable;

        public override bool NeedsReadRound(int quorum) => quorum > 2;
    }
}
