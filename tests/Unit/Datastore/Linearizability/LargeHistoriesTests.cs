// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Linearizability.Tests;

/// <summary>Checks long histories. The durations are printed, but not verified.</summary>
[Trait("Cases", "scaled")]
public sealed class LargeHistoriesTests(ITestOutputHelper output)
{
    private static readonly int Operations = RandomCases.ScaleSlow(100_000);

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(1_000, false)]
    [InlineData(10, true)]
    public void Accepts_long_valid_histories(int keys, bool revisions)
    {
        var history = new LargeHistories(Operations, Clients: 20, keys, UnknownShare: 0.01, revisions).Draw(seed: 1);

        Assert.IsType<Verdict.Holds>(Timed("search", () => LinearizabilityChecker.Check(history)));
        Assert.IsType<Verdict.Holds>(Timed("revisions", () => RevisionChecker.Check(history)));
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(true)]
    [InlineData(false)]
    public void Detects_a_single_wrong_response_in_a_long_history(bool revisions)
    {
        var random = new Random(3);
        var history = new LargeHistories(Operations, Clients: 20, Keys: 1_000, UnknownShare: 0.01, revisions).Draw(seed: 3).ToList();
        for (var i = 0; i < 5; i++)
        {
            var reads = Enumerable.Range(0, history.Count)
                .Where(i => history[i] is { Request.Then: [KeyStep.Get], Response.Results: [{ Seen.Value: not null }] }).ToList();
            var place = reads[random.Next(reads.Count)];
            var read = history[place];
            var seen = read.Response!.Results[0].Seen!.Value;
            history[place] =
                read with { Response = read.Response with { Results = [new StepResult(seen with { Version = seen.Version + 1 })] } };
            var broken = Assert.IsType<Verdict.Broken>(Timed("search", () => LinearizabilityChecker.Check(history)));
            Assert.Contains(read.Request.Then[0].Key, broken.Violation.Keys);

            history[place] = read with { Response = read.Response with { Results = [new StepResult(seen with { Value = "unwritten" })] } };
            Assert.Equal(revisions, Timed("revisions", () => RevisionChecker.Check(history)) is Verdict.Broken);
            history[place] = read;
        }
    }

    private Verdict Timed(string checker, Func<Verdict> check)
    {
        var watch = Stopwatch.StartNew();
        var verdict = check();
        output.WriteLine($"{checker}: {watch.Elapsed.TotalSeconds:F2} s");
        return verdict;
    }
}
