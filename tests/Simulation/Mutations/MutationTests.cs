// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation.Tests.Mutations;

/// <summary>Verifies that the simulator detects every broken rule.</summary>
public class MutationTests
{
    public static TheoryData<string> MutationNames => [.. Mutation.All.Select(mutation => mutation.Name)];

    /// <summary>A quick run tries only a few seeds, which is enough to detect most mutations.</summary>
    [Theory]
    [MemberData(nameof(MutationNames))]
    public void Detects_each_mutation(string name)
    {
        var (_, observation) = Mutation.All
            .Single(mutation => mutation.Name == name).Detect(from: 1, seeds: RandomCases.IsQuickRun ? 3 : 1_000);

        Assert.SkipWhen(observation is null && RandomCases.IsQuickRun, "detecting this mutation requires more seeds");
        Assert.NotNull(observation);
    }
}
