// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Comparing;

namespace Raft.Scripts.Tests;

/// <summary>Tests what <c>make compare</c> reports, with given measurements.</summary>
public sealed class ComparisonTests
{
    private readonly List<Contender> _order = [];

    [Fact]
    public async Task A_cell_that_is_worse_in_every_round_is_reported_with_its_values()
    {
        var regression = Assert.Single(await CompareAsync([[2], [3], [2]], [[68], [70], [66]]));

        Assert.Equal("delay 0 (ms)", regression.Name);
        Assert.Equal([2, 3, 2], regression.Release);
        Assert.Equal([68, 70, 66], regression.Candidate);
        Assert.Equal([Contender.Candidate, Contender.Release, Contender.Candidate], _order.Chunk(2).Select(round => round[0]));
    }

    [Fact]
    public async Task Without_a_suspect_each_build_runs_once()
    {
        Assert.Empty(await CompareAsync([[2, 50]], [[4, 1]]));
        Assert.Equal(2, _order.Count);
    }

    [Fact]
    public async Task Different_slow_cells_in_different_rounds_are_noise()
    {
        Assert.Empty(await CompareAsync([[2, 2], [2, 2]], [[68, 2], [2, 68]]));
        Assert.Equal(4, _order.Count);
    }

    [Fact]
    public async Task One_good_round_clears_a_suspect_but_not_the_others()
    {
        var regression = Assert.Single(await CompareAsync([[2, 2], [2, 2], [2, 2]], [[68, 68], [2, 68], [68, 68]]));

        Assert.Equal("delay 1 (ms)", regression.Name);
    }

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(0, 1, true)]
    [InlineData(1, 9, false)]
    public async Task A_failure_is_new_if_the_release_has_none(int release, int candidate, bool isReported)
    {
        var regressions = await RegressionSearch.FindRegressionsAsync(3, (build, _) =>
            Task.FromResult<IEnumerable<Cell>>([Cell.OfFailures("failed calls", build == Contender.Release ? release : candidate)]));

        Assert.Equal(isReported, regressions.Count > 0);
    }

    [Theory]
    [InlineData(21, 130, 13, 0)]
    [InlineData(22, 131, 14, 3)]
    public async Task Each_kind_of_figure_has_the_limit_that_the_guide_names(double median, double longest, double cost, int reported)
    {
        var regressions = await RegressionSearch.FindRegressionsAsync(3, (build, _) =>
            Task.FromResult(build == Contender.Release ? ListCells(10, 10, 10) : ListCells(median, longest, cost)));

        Assert.Equal(reported, regressions.Count);

        static IEnumerable<Cell> ListCells(double median, double longest, double cost) =>
            [Cell.OfMedianDelay("median", median), Cell.OfLongestDelay("longest", longest), Cell.OfCost("cost", cost)];
    }

    /// <summary>Each array has the delays of one round.</summary>
    private Task<IReadOnlyList<Regression>> CompareAsync(double[][] release, double[][] candidate) =>
        RegressionSearch.FindRegressionsAsync(3, (build, _) =>
        {
            var delays = (build == Contender.Release ? release : candidate)[_order.Count / 2];
            _order.Add(build);
            return Task.FromResult(delays.Select((delay, index) => Cell.OfMedianDelay($"delay {index}", delay)));
        });
}
