// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability.Tests;

/// <summary>Compares the checkers with a brute-force search on small random histories.</summary>
[Trait("Cases", "scaled")]
public sealed class BruteForceTests
{
    private static readonly int Histories = RandomCases.Scale(20_000);

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void The_search_agrees_with_brute_force_on_histories_without_revisions(bool unknownOutcomes, bool transactions)
    {
        var kind = new SmallHistories(HasRevisions: false, unknownOutcomes, transactions);
        var linearizable = 0;
        for (var seed = 0; seed < Histories; seed++)
        {
            var history = kind.Draw(new Random(seed));
            var expected = BruteForce.IsLinearizable(history);
            var verdict = LinearizabilityChecker.Check(history);

            Assert.True(
                verdict is Verdict.Holds == expected && verdict is not Verdict.Undecided, Describe(seed, history, expected, verdict));
            linearizable += expected ? 1 : 0;
        }
        Assert.InRange(linearizable, Histories / 5, Histories * 4 / 5);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void The_revision_checker_agrees_with_brute_force_if_all_outcomes_are_known(bool transactions)
    {
        var kind = new SmallHistories(HasRevisions: true, HasUnknownOutcomes: false, transactions);
        var linearizable = 0;
        for (var seed = 0; seed < Histories; seed++)
        {
            var history = kind.Draw(new Random(seed));
            var expected = BruteForce.IsLinearizable(history);
            var verdict = RevisionChecker.Check(history);

            Assert.True(verdict is Verdict.Holds == expected, Describe(seed, history, expected, verdict));
            if (expected)
                Assert.True(LinearizabilityChecker.Check(history) is Verdict.Holds, Describe(seed, history, expected, verdict));
            linearizable += expected ? 1 : 0;
        }
        Assert.InRange(linearizable, Histories / 5, Histories * 4 / 5);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void With_unknown_outcomes_no_valid_history_is_rejected_and_few_invalid_ones_are_accepted(bool transactions)
    {
        var kind = new SmallHistories(HasRevisions: true, HasUnknownOutcomes: true, transactions);
        var (invalid, detected) = (0, 0);
        for (var seed = 0; seed < Histories; seed++)
        {
            var history = kind.Draw(new Random(seed));
            var expected = BruteForce.IsLinearizable(history);
            var verdict = RevisionChecker.Check(history) is Verdict.Broken by ? by : LinearizabilityChecker.Check(history);

            if (expected)
                Assert.True(verdict is Verdict.Holds, Describe(seed, history, expected, verdict));
            invalid += expected ? 0 : 1;
            detected += !expected && verdict is Verdict.Broken ? 1 : 0;
        }
        Assert.InRange(invalid, Histories / 5, Histories * 4 / 5);
        Assert.True(detected >= invalid * 0.95, $"{detected} of {invalid} invalid histories were detected");
    }

    private static string Describe(int seed, IReadOnlyList<Operation> history, bool expected, Verdict verdict) =>
        $"seed {seed}: expected {(expected ? "a" : "no")} linearizable history, got {verdict}\n{string.Join('\n', history)}";
}
