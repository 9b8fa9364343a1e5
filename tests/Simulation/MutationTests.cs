// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Mutations;

namespace Raft.Simulation.Tests;

/// <summary>Verifies that the simulator detects every broken rule.</summary>
[Trait("Cases", "scaled")]
public class MutationTests
{
    /// <summary>
    /// The first seeds to try, from <c>make sim MUTATIONS=1</c>. An outdated seed costs only time, because the search continues from it.
    /// </summary>
    private static readonly Dictionary<string, ulong> DetectingSeeds = new()
    {
        ["entries are applied before the sync"] = 23,
        ["reads skip the ReadIndex round"] = 13,
        ["a new leader serves reads before it has committed an entry of its term"] = 20,
        ["entries of earlier terms are committed by counting replicas"] = 11,
        ["the leader counts its own entries before the sync"] = 11,
        ["a leader with a stalled disk does not step down"] = 9,
        ["a learner's request confirms the leader"] = 365,
        ["one request confirms the leader of five voters"] = 61,
        ["a new leader responds to a request before its first commit"] = 35,
        ["late reads join a follower's request"] = 78,
        ["a follower's request confirms other reads too"] = 13,
        ["a lost response is treated as a request that was not executed"] = 41,
        ["leases are renewed without confirmation by a quorum"] = 29,
        ["a follower's old term confirms a renewal"] = 93,
        ["a lease is renewed after its revocation was proposed"] = 91,
        ["a lease's time counts from a tick that has begun"] = 31,
        ["a lease takes over an age that a renewal has outdated"] = 23,
        ["the cluster version rises when most members support it"] = 42,
        ["a member is left behind even if all disks are slow"] = 87,
        ["a slow leader stays"] = 61,
        ["the log moves on during a snapshot transfer"] = 10,
    };

    public static TheoryData<string> MutationNames => [.. Mutation.All.Select(mutation => mutation.Name)];

    /// <summary>A quick run tries only a few seeds, which is enough to detect most mutations.</summary>
    [Theory]
    [MemberData(nameof(MutationNames))]
    public void Detects_each_mutation(string name)
    {
        var (_, observation) = Mutation.All.Single(mutation => mutation.Name == name)
            .Detect(from: DetectingSeeds.GetValueOrDefault(name, 1UL), seeds: RandomCases.IsQuickRun ? 3 : 1_000);

        Assert.SkipWhen(observation is null && RandomCases.IsQuickRun, "detecting this mutation requires more seeds");
        Assert.NotNull(observation);
    }
}
