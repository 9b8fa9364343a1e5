// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Applying;
using Raft.Node.Ports;

namespace Raft.Node.Tests;

public sealed class RecoveryTests
{
    private const int IndexMax = 4;
    private const int TermMax = 3;

    /// <summary>Checks every log with up to four entries and three terms against every possible last applied entry.</summary>
    [Fact]
    public void Each_combination_of_log_and_state_matches_exactly_one_case()
    {
        var matched = new HashSet<string>();
        foreach (var log in Logs())
        {
            foreach (var applied in Entries().Prepend(EntryId.Zero))
            {
                var matching = Match(log, applied);
                matched.Add(matching.Name);
                AssertSafe(matching, log, applied);
            }
        }

        Assert.Equal(Recovery.Cases.Select(candidate => candidate.Name).Order(), matched.Order());
    }

    [Theory]
    [InlineData("uninitialized", 0, 0, "", 0, 0)]
    [InlineData("log without state", 0, 0, "1", 0, 0)]
    [InlineData("compacted log without state", 3, 1, "", 0, 0)]
    [InlineData("state without log", 0, 0, "", 1, 1)]
    [InlineData("state behind the log", 3, 1, "1", 2, 1)]
    [InlineData("state of another log", 3, 1, "1", 3, 2)]
    [InlineData("state within the log", 1, 1, "1,2,2", 3, 2)]
    [InlineData("state within the log", 3, 1, "", 3, 1)]
    [InlineData("snapshot that conflicts with the log", 1, 1, "1,1,1", 3, 2)]
    [InlineData("snapshot beyond the log", 1, 1, "1", 5, 1)]
    public void Selects_the_expected_recovery_case(string name, int baseIndex, int baseTerm, string terms, int applied, int appliedTerm)
    {
        var log = Log(Id(baseTerm, baseIndex), [.. terms.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)]);
        Assert.Equal(name, Match(log, Id(appliedTerm, applied)).Name);
    }

    [Fact]
    public void The_error_for_a_store_older_than_the_log_states_the_cause()
    {
        var log = Log(Id(1, 3), [1]);
        var error = Assert.Throws<DataLossException>(
            () => Recovery.Combine(log, new AppliedRecord(Id(1, 2), new Configuration([new MemberId(1)], []))));
        Assert.Contains("older copy", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_reset_keeps_the_vote_of_the_current_term_and_never_decreases_the_term()
    {
        var applied = new AppliedRecord(Id(3, 9), new Configuration([new MemberId(1)], []));
        var voted = new HardState(new Term(3), new MemberId(2), new LogIndex(1));
        var recovered = Recovery.Combine(new RecoveredLog(voted, Id(1, 1), []), applied);
        Assert.True(recovered.MustResetLog);
        Assert.Equal(new MemberId(2), recovered.State.HardState.Vote);

        var older = Recovery.Combine(new RecoveredLog(voted with { Term = new Term(2) }, Id(1, 1), []), applied);
        Assert.Equal(new HardState(new Term(3), MemberId.None, new LogIndex(9)), older.State.HardState);
    }

    private static void AssertSafe(Recovery.Case matching, RecoveredLog log, EntryId applied)
    {
        var needsCompactedEntries = applied.Index < log.Base.Index;
        if (needsCompactedEntries)
            Assert.Equal(Recovery.Outcome.Fail, matching.Outcome);

        if (matching.Outcome == Recovery.Outcome.Continue)
        {
            var isInLog = applied == log.Base || log.Entries.Any(entry => entry.Id == applied);
            Assert.True(isInLog, $"the log must contain {applied}");
        }

        if (matching.Outcome == Recovery.Outcome.ResetLog)
        {
            Assert.NotEqual(EntryId.Zero, applied);
            Assert.DoesNotContain(log.Entries, entry => entry.Id == applied);
        }
    }

    private static Recovery.Case Match(RecoveredLog log, EntryId applied)
    {
        var last = log.Entries.Count > 0 ? log.Entries[^1].Id : log.Base;
        var term = applied.Index == log.Base.Index
            ? log.Base.Term
            : log.Entries.FirstOrDefault(entry => entry.Id.Index == applied.Index)?.Id.Term;
        return Recovery.Match(new Recovery.Found(log.Base, last, applied, term));
    }

    private static IEnumerable<EntryId> Entries() =>
        from index in Enumerable.Range(1, IndexMax) from term in Enumerable.Range(1, TermMax) select Id(term, index);

    private static IEnumerable<RecoveredLog> Logs() =>
        from first in Entries().Prepend(EntryId.Zero)
        from length in Enumerable.Range(0, IndexMax - (int)first.Index.Value + 1)
        from terms in IncreasingTerms(Math.Max(1, (int)first.Term.Value), length)
        select Log(first, terms);

    private static int[][] IncreasingTerms(int lowest, int length) =>
        length == 0
            ? [[]]
            : [.. Enumerable.Range(lowest, TermMax - lowest + 1)
                .SelectMany(term => IncreasingTerms(term, length - 1).Select(rest => rest.Prepend(term).ToArray()))];

    private static RecoveredLog Log(EntryId @base, int[] terms) => new(
        new HardState(new Term((ulong)terms.LastOrDefault((int)@base.Term.Value)), MemberId.None, default),
        @base,
        [.. terms.Select((term, i) => new LogEntry(Id(term, (int)@base.Index.Value + 1 + i), EntryKind.Command, default))]);

    private static EntryId Id(int term, int index) => new(new Term((ulong)term), new LogIndex((ulong)index));
}
