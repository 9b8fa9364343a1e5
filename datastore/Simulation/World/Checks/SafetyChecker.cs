// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Raft.Consensus;

namespace Raft.World.Checks;

/// <summary>
/// Observes the actions of all members and checks the safety properties of Raft (Raft paper, figure 3) and the guarantees that clients rely
/// on. The checks depend on the actions of members, not on their internal state.
/// </summary>
/// <param name="getWrittenValue">
/// Returns the value that an entry writes, or null. Every request has a unique value, so a repeated value reveals a repeated execution.
/// </param>
internal sealed class SafetyChecker(Func<LogEntry, string?> getWrittenValue)
{
    private const ulong StateSampleInterval = 8;

    private readonly Dictionary<Term, MemberId> _leaders = [];
    private readonly Dictionary<(MemberId Voter, Term Term), MemberId> _votes = [];
    private readonly HashSet<(MemberId Candidate, Term Term, MemberId Voter)> _preVotes = [];
    private readonly Dictionary<EntryId, (EntryId Previous, ulong Content)> _entries = [];
    private readonly Dictionary<ulong, EntryId> _applied = [];
    private readonly Dictionary<ulong, ulong> _stateHashes = [];
    private readonly HashSet<string> _writtenValues = [];
    private readonly Dictionary<ulong, (EntryId Id, Term CommittedIn)> _committed = [];
    private readonly Dictionary<MemberId, (Term Term, LogIndex Last)> _leaderLogs = [];

    /// <summary>The highest revision returned by any write or linearizable read.</summary>
    public long KnownRevision { get; private set; }

    /// <summary>The highest index that any member has applied.</summary>
    public LogIndex LastApplied { get; private set; }

    public int Elections => _leaders.Count;

    /// <summary>The number of responses to writes and linearizable reads.</summary>
    public long Responses { get; private set; }

    /// <summary>Checks a leader after each iteration of its event loop.</summary>
    public void CheckLeader(MemberId leader, Term term, LogIndex last, Func<EntryId, bool> logHolds)
    {
        if (_leaders.TryAdd(term, leader))
        {
            foreach (var (id, committedIn) in _committed.Values)
            {
                if (committedIn < term)
                {
                    Verify(
                        logHolds(id),
                        SafetyRule.LeaderCompleteness,
                        $"member {leader} becomes leader of term {term}, but its log lacks entry {id.Index}, which was committed in term "
                        + $"{committedIn}",
                        leader);
                }
            }
        }

        Verify(
            _leaders[term] == leader, SafetyRule.ElectionSafety, $"members {_leaders[term]} and {leader} are both leader of term {term}",
            leader);
        if (_leaderLogs.TryGetValue(leader, out var before) && before.Term == term)
        {
            Verify(
                last >= before.Last,
                SafetyRule.LeaderAppendOnly,
                $"the log of member {leader}, the leader of term {term}, has shrunk from index {before.Last} to {last}",
                leader);
        }

        _leaderLogs[leader] = (term, last);
    }

    /// <summary>Checks the Log Matching property for an appended entry. By induction, comparing one predecessor is enough.</summary>
    public void CheckLogged(MemberId member, EntryId previous, LogEntry entry)
    {
        var content = Fnv.Of(entry);
        if (!_entries.TryAdd(entry.Id, (previous, content)))
        {
            Verify(
                _entries[entry.Id] == (previous, content),
                SafetyRule.LogMatching,
                $"entry {entry.Id.Index} of term {entry.Id.Term} in the log of member {member}, or the entry before it, differs from that "
                + $"of another member",
                member);
        }
    }

    /// <summary>Checks an entry that a member applies.</summary>
    public void CheckApplied(MemberId member, Term memberTerm, LogEntry entry)
    {
        var index = entry.Id.Index.Value;
        if (!_applied.TryAdd(index, entry.Id))
        {
            Verify(
                _applied[index] == entry.Id,
                SafetyRule.StateMachineSafety,
                $"member {member} applies an entry of term {entry.Id.Term} at index {index}, where another member has applied one of term "
                + $"{_applied[index].Term}",
                member);
        }

        if (entry.Id.Index > LastApplied && getWrittenValue(entry) is { } value)
            Verify(_writtenValues.Add(value), SafetyRule.SingleExecution, $"entry {index} repeats the write of value {value}", member);
        if (!_committed.TryGetValue(index, out var known) || memberTerm < known.CommittedIn)
            _committed[index] = (entry.Id, memberTerm);
        if (entry.Id.Index > LastApplied)
            LastApplied = entry.Id.Index;
    }

    /// <summary>Compares member states at fixed index intervals only, because hashing the state is expensive.</summary>
    public void SampleState(MemberId member, EntryId applied, Func<ulong> hash)
    {
        if (applied.Index.Value % StateSampleInterval == 0)
            CheckState(member, applied, hash());
    }

    /// <summary>Checks that all members have the same state at the given applied index.</summary>
    public void CheckState(MemberId member, EntryId applied, ulong hash)
    {
        if (!_stateHashes.TryAdd(applied.Index.Value, hash))
        {
            Verify(
                _stateHashes[applied.Index.Value] == hash,
                SafetyRule.IdenticalState,
                $"after entry {applied.Index}, the state of member {member} differs from that of another member",
                member);
        }
    }

    /// <summary>
    /// Checks that an entry is durable on a quorum when it is first applied, so that no combination of crashes can undo it.
    /// </summary>
    public static void CheckDurableOnQuorum(MemberId member, EntryId entry, bool isDurableOnQuorum) => Verify(
        isDurableOnQuorum, SafetyRule.DurableCommit, $"member {member} applies entry {entry.Index}, which no quorum has persisted", member);

    /// <summary>
    /// Checks that a leader advances its commit index only to an entry from its own term. The data loss in figure 8 of the Raft paper
    /// requires five steps in a specific order, which random runs rarely produce, so this check detects the cause instead.
    /// </summary>
    public static void CheckCommittedTerm(MemberId leader, EntryId committed, Term term) => Verify(
        committed.Term == term,
        SafetyRule.CommitRule,
        $"member {leader}, the leader of term {term}, commits up to entry {committed.Index} of term {committed.Term}",
        leader);

    /// <summary>Records granted pre-votes and checks that a candidate had a quorum of pre-votes before requesting votes.</summary>
    /// <remarks>
    /// A candidate sends its vote requests after it has persisted its vote. In the meantime, it may have followed another leader of this
    /// term and applied a larger configuration. Its vote requests then have no effect, and are not checked.
    /// </remarks>
    public void CheckPreVote(Message message, ConsensusStatus sender, int quorum)
    {
        if (message is { Kind: MessageKind.PreVoteResponse, Reject: false })
            _preVotes.Add((message.To, message.Term, message.From));
        if (message is not { Kind: MessageKind.VoteRequest, Context: 0 } || sender.Role != Role.Candidate || sender.Term != message.Term)
            return;
        var granted = 1 + _preVotes.Count(vote => vote.Candidate == message.From && vote.Term == message.Term);
        Verify(
            granted >= quorum,
            SafetyRule.PreVote,
            $"member {message.From} starts an election for term {message.Term} with {granted} of {quorum} required pre-votes",
            message.From);
    }

    /// <summary>Checks that votes and acknowledgements are consistent with earlier ones and with the sender's durable state.</summary>
    public void CheckSent(Message message, Term memberTerm, HardState onDisk, Func<EntryId, bool> holdsDurably)
    {
        if (message.Kind == MessageKind.VoteResponse && !message.Reject)
        {
            var vote = (message.From, message.Term);
            Verify(
                _votes.TryAdd(vote, message.To) || _votes[vote] == message.To,
                SafetyRule.SingleVote,
                $"member {message.From} votes for members {_votes[vote]} and {message.To} in term {message.Term}",
                message.From);
            Verify(
                onDisk.Term > message.Term || (onDisk.Term == message.Term && onDisk.Vote == message.To),
                SafetyRule.DurableVote,
                $"member {message.From} votes for member {message.To} in term {message.Term}, but its disk contains {Describe(onDisk)}",
                message.From);
        }

        if (message.Kind == MessageKind.AppendResponse && !message.Reject && message.Term == memberTerm)
        {
            Verify(
                holdsDurably(message.Log),
                SafetyRule.DurableAcknowledgement,
                $"member {message.From} acknowledges entry {message.Log.Index}, which it has not persisted",
                message.From);
        }
    }

    /// <summary>
    /// Checks that a response is at least as recent as the latest revision that any client had seen when the request was sent.
    /// </summary>
    public void CheckResponse(string request, long knownBefore, long revision, MemberId? member)
    {
        Responses++;
        Verify(
            revision >= knownBefore,
            SafetyRule.Linearizability,
            $"the response to {request} reflects revision {revision}, but a client had seen revision {knownBefore} before the request was "
            + "sent",
            member);
        KnownRevision = Math.Max(KnownRevision, revision);
    }

    /// <summary>Checks that the term never decreases and that a vote never changes within a term.</summary>
    public static void CheckHardState(MemberId member, HardState before, HardState after) => Verify(
        after.Term > before.Term || (after.Term == before.Term && (before.Vote == MemberId.None || before.Vote == after.Vote)),
        SafetyRule.PersistentState,
        $"the persistent state of member {member} changes from {Describe(before)} to {Describe(after)}",
        member);

    /// <exception cref="SafetyViolationException">The condition does not hold.</exception>
    public static void Verify([DoesNotReturnIf(false)] bool condition, SafetyRule rule, string observation, MemberId? member = null)
    {
        if (!condition)
            throw new SafetyViolationException(rule, observation, member);
    }

    /// <exception cref="SafetyViolationException">The condition does not hold.</exception>
    public static void Verify(
        [DoesNotReturnIf(false)] bool condition,
        SafetyRule rule,
        [InterpolatedStringHandlerArgument(nameof(condition))] ref ObservationHandler observation,
        MemberId? member = null)
    {
        if (!condition)
            throw new SafetyViolationException(rule, observation.ToStringAndClear(), member);
    }

    private static string Describe(HardState state) =>
        $"term {state.Term} with {(state.Vote == MemberId.None ? "no vote" : $"a vote for member {state.Vote}")}";
}
