// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability.Tests;

/// <summary>Tests the checkers with a short history for each kind of violation, and with similar histories that are valid.</summary>
public sealed class KnownHistoriesTests
{
    private readonly List<Operation> _history = [];

    [Fact]
    public void Accepts_sequential_operations()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.Get("k"), Got("a", 1, 2, at: 2));
        Completed(4, 5, Request.CompareAndSwap("k", "a", "b"), Response.Swapped(3));
        Completed(6, 7, Request.Delete("k"), Response.Deleted(true, 4));
        Completed(8, 9, Request.Get("k"), Response.Got(Observation.Absent, 4));
        Holds();
    }

    [Fact]
    public void Accepts_reads_that_see_the_old_value_and_then_the_new_value_during_a_write()
    {
        Completed(0, 10, Request.Put("k", "a"), Response.Put(2));
        Completed(1, 4, Request.Get("k"), Response.Got(Observation.Absent, 1));
        Completed(5, 9, Request.Get("k"), Got("a", 1, 2, at: 2));
        Holds();
    }

    [Fact]
    public void Treats_operations_as_concurrent_if_one_starts_at_the_instant_the_other_returns()
    {
        Completed(0, 5, Request.Put("k", "a"), Response.Put(2));
        Completed(5, 9, Request.Get("k"), Response.Got(Observation.Absent, 1));
        Holds();
    }

    [Fact]
    public void Accepts_ambiguous_writes_that_take_effect_late_or_never()
    {
        Unknown(0, Request.Put("k", "a"));
        Unknown(0, Request.Put("k", "never"));
        Completed(1, 2, Request.Put("k", "b"), Response.Put(2));
        Completed(3, 4, Request.Get("k"), Got("b", 1, 2, at: 2));
        Completed(5, 6, Request.Get("k"), Got("a", 2, 3, at: 3));
        Holds();
    }

    [Fact]
    public void Detects_stale_reads()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.Put("k", "b"), Response.Put(3));
        Completed(4, 5, Request.Get("k"), Got("a", 1, 2, at: 2));
        BreaksBoth();
    }

    [Fact]
    public void Detects_lost_writes()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.Get("k"), Response.Got(Observation.Absent, 2));
        BreaksBoth();
    }

    [Fact]
    public void Detects_a_write_applied_twice_when_the_key_version_is_too_high()
    {
        Completed(0, 5, Request.Put("k", "a"), Response.Put(2));
        Completed(6, 7, Request.Get("k"), Got("a", 2, 3, at: 3));
        BreaksBoth();
    }

    [Fact]
    public void Detects_a_write_applied_twice_when_an_overwritten_value_reappears()
    {
        Completed(0, 9, Request.Put("k", "a"), Response.Put(2));
        Completed(1, 2, Request.Get("k"), Got("a"));
        Completed(3, 4, Request.Put("k", "b"), Response.Put());
        Completed(5, 6, Request.Get("k"), Got("b"));
        Completed(7, 8, Request.Get("k"), Got("a"));
        Breaks(LinearizabilityChecker.Check(_history), "Linearizability");
    }

    [Fact]
    public void Detects_a_revision_that_no_write_accounts_for()
    {
        Completed(0, 5, Request.Put("k", "a"), Response.Put(2));
        Completed(6, 7, Request.Put("other", "b"), Response.Put(4));
        Breaks(RevisionChecker.Check(_history), "Each revision belongs to a write");
    }

    [Fact]
    public void Detects_an_ambiguous_write_that_is_applied_twice()
    {
        Unknown(0, Request.Put("k", "a"));
        Unknown(0, Request.Put("other", "b"));
        Completed(1, 2, Request.Get("k"), Got("a", 1, 2, at: 2));
        Completed(3, 4, Request.Get("k"), Got("a", 2, 3, at: 3));
        Breaks(LinearizabilityChecker.Check(_history), "Linearizability");
        Breaks(RevisionChecker.Check(_history), "A write takes effect at most once");
    }

    [Fact]
    public void Detects_values_that_were_never_written()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Unknown(2, Request.Put("k", "b"));
        Completed(3, 4, Request.Get("k"), Got("c", 2, 3, at: 3));
        Breaks(LinearizabilityChecker.Check(_history), "Linearizability");
        Breaks(RevisionChecker.Check(_history), "A read returns written values");
    }

    [Fact]
    public void Detects_values_that_are_read_before_they_are_written()
    {
        Completed(0, 1, Request.Get("k"), Got("a", 1, 2, at: 2));
        Completed(2, 3, Request.Put("k", "a"), Response.Put(2));
        BreaksBoth();
    }

    [Fact]
    public void Detects_failed_swaps_that_took_effect()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.CompareAndSwap("k", "x", "b"), Response.NotSwapped(new Observation("a", 1, 2), 2));
        Completed(4, 5, Request.Get("k"), Got("b", 2, 3, at: 3));
        BreaksBoth();
    }

    [Fact]
    public void Detects_swaps_that_fail_although_the_comparison_is_true()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.CompareAndSwap("k", 2, "b"), Response.NotSwapped(new Observation("a", 1, 2), 2));
        BreaksBoth();
    }

    [Fact]
    public void Detects_two_successful_swaps_with_the_same_expected_value()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 5, Request.CompareAndSwap("k", "a", "b"), Response.Swapped(3));
        Completed(2, 5, Request.CompareAndSwap("k", "a", "c"), Response.Swapped(4));
        BreaksBoth();
    }

    [Fact]
    public void Detects_reads_that_disagree_on_the_order_of_writes()
    {
        Completed(0, 9, Request.Put("k", "a"), Response.Put());
        Completed(0, 9, Request.Put("k", "b"), Response.Put());
        Completed(1, 2, Request.Get("k"), Got("a"));
        Completed(3, 4, Request.Get("k"), Got("b"));
        Completed(5, 6, Request.Get("k"), Got("a"));
        Breaks(LinearizabilityChecker.Check(_history), "Linearizability");
    }

    [Fact]
    public void Detects_decreasing_revisions_across_keys()
    {
        Completed(0, 1, Request.Put("a", "x"), Response.Put(2));
        Completed(0, 1, Request.Put("b", "x"), Response.Put(3));
        Completed(2, 3, Request.Get("a"), Got("x", 1, 2, at: 2));
        Breaks(RevisionChecker.Check(_history), "Revisions never decrease");
    }

    [Fact]
    public void Detects_writes_with_the_same_revision()
    {
        Completed(0, 5, Request.Put("a", "x"), Response.Put(2));
        Completed(0, 5, Request.Put("b", "x"), Response.Put(2));
        Breaks(RevisionChecker.Check(_history), "Each write has its own revision");
    }

    [Fact]
    public void Detects_a_write_that_reuses_a_revision_seen_by_an_earlier_read()
    {
        Unknown(0, Request.Put("a", "x"));
        Completed(1, 2, Request.Get("a"), Response.Got(Observation.Absent, 2));
        Completed(3, 4, Request.Put("b", "x"), Response.Put(2));
        Breaks(RevisionChecker.Check(_history), "Each write gets a new revision");
    }

    [Fact]
    public void Detects_partially_visible_transactions()
    {
        Completed(
            0, 9, new Request([], [new KeyStep.Put("a", "x"), new KeyStep.Put("b", "x")], []),
            new Response(true, 2, [new(null), new(null)]));
        Completed(1, 2, Request.Get("b"), Got("x", 1, 2, at: 2));
        Completed(3, 4, Request.Get("a"), Response.Got(Observation.Absent, 2));
        BreaksBoth();
    }

    [Fact]
    public void Accepts_stale_serializable_reads_that_match_their_revision()
    {
        var read = Request.Get("k") with { IsSerializable = true };
        Completed(0, 1, Request.Put("k", "a"), Response.Put(2));
        Completed(2, 3, Request.Put("k", "b"), Response.Put(3));
        Completed(4, 5, read, Got("a", 1, 2, at: 2));
        Holds();

        Completed(6, 7, read, Got("a", 1, 2, at: 3));
        Breaks(RevisionChecker.Check(_history), "A read returns the state at its revision");
    }

    [Fact]
    public void Accepts_serializable_reads_at_revisions_that_predate_the_recorded_history()
    {
        Completed(0, 1, Request.Put("k", "a"), Response.Put(102));
        Completed(2, 3, Request.Get("k") with { IsSerializable = true }, Response.Got(Observation.Absent, 1));

        Assert.IsType<Verdict.Holds>(RevisionChecker.Check(_history, firstRevision: 101));
    }

    [Fact]
    public void Violations_contain_the_key_the_time_and_the_operations_involved()
    {
        for (var i = 0; i < 50; i++)
            Completed(10 * i, (10 * i) + 5, Request.Put("k", $"v{i}"), Response.Put());
        Completed(502, 507, Request.Get("k"), Got("v48"));
        Completed(600, 601, Request.Get("other"), Response.Got(Observation.Absent));

        var violation = Assert.IsType<Verdict.Broken>(LinearizabilityChecker.Check(_history)).Violation;

        Assert.Equal(["k"], violation.Keys);
        Assert.Contains("the 51 operations until 507", violation.Explanation, StringComparison.Ordinal);
        Assert.Contains(_history[48], violation.Operations);
        Assert.Contains(_history[49], violation.Operations);
        Assert.Equal(_history[50], violation.Operations[^1]);
        Assert.InRange(violation.Operations.Count, 3, 20);
        Assert.Contains("[502 .. 507] client 0: get k -> ok, saw v48", violation.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_verdict_is_undecided_when_the_configuration_limit_is_reached()
    {
        for (var i = 0; i < 12; i++)
            Completed(0, 100, Request.Put("k", $"v{i}"), Response.Put());
        for (var i = 0; i < 12; i++)
            Completed(0, 100, Request.Get("k"), Got($"v{i}"));
        Completed(101, 102, Request.Get("k"), Got("unwritten"));

        Assert.IsType<Verdict.Undecided>(LinearizabilityChecker.Check(_history, configurationsMax: 100));
    }

    [Fact]
    public void History_omits_discarded_operations()
    {
        var recorder = new History();
        var completed = recorder.Invoke(1, Request.Put("k", "a"), 10);
        recorder.Invoke(2, Request.Put("k", "b"), 5);
        var rejected = recorder.Invoke(3, Request.Put("k", "c"), 7);
        recorder.Return(completed, Response.Put(2), 12);
        recorder.Discard(rejected);

        Assert.Equal(
            [new Operation(2, 5, Request.Put("k", "b")).ToString(), Operation.Completed(
                1, 10, 12, Request.Put("k", "a"), Response.Put(2)).ToString()],
            recorder.Operations.Select(operation => operation.ToString()));
    }

    private static Response Got(string value, long? version = null, long? mod = null, long at = 0) =>
        Response.Got(new Observation(value, version, mod), at);

    private void Completed(long invoked, long returned, Request request, Response response) =>
        _history.Add(Operation.Completed(0, invoked, returned, request, response));

    private void Unknown(long invoked, Request request) => _history.Add(new Operation(0, invoked, request));

    private void Holds()
    {
        Assert.IsType<Verdict.Holds>(LinearizabilityChecker.Check(_history));
        Assert.IsType<Verdict.Holds>(RevisionChecker.Check(_history));
    }

    private void BreaksBoth()
    {
        Breaks(LinearizabilityChecker.Check(_history), "Linearizability");
        Assert.IsType<Verdict.Broken>(RevisionChecker.Check(_history));
    }

    private static void Breaks(Verdict verdict, string rule) => Assert.Equal(rule, Assert.IsType<Verdict.Broken>(verdict).Violation.Rule);
}
