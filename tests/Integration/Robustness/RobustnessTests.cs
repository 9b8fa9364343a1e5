// SPDX-License-Identifier: Apache-2.0

using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests;

/// <summary>Injects every fault once, which takes about two minutes. <c>run.sh</c> tries other seeds.</summary>
[Trait("Needs", "programs")]
public sealed class RobustnessTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Stays_consistent_under_every_fault()
    {
        var problem = await Requirements.FindProblemAsync();
        Assert.SkipWhen(problem is not null, problem ?? "");
        const int Seed = 1;

        var totals = await RobustnessCommand.RunAsync(Seed, (run, schedule) => run.RoundsAsync(schedule.EachOnce()), output.WriteLine);

        Assert.Empty(totals.Undecided);
    }
}
