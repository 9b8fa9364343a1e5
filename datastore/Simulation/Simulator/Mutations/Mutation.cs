// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>A deliberately broken rule, used to verify that the simulator detects this kind of defect.</summary>
internal sealed record Mutation(string Name, Components Components, bool NeedsSickMembers = false)
{
    /// <summary>All mutations. Each is detected within a few hundred seeds.</summary>
    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. CoreMutations.All, .. LogMutations.All, .. StateMutations.All, .. ForwardingMutations.All, .. LeaseMutations.All,
        .. VersionMutations.All, .. ListMutations.All, .. SicknessMutations.All,
    ];

    /// <summary>Runs seeds until one detects the mutation.</summary>
    /// <returns>The seed and the violation that it found. The violation is null if no seed detected the mutation.</returns>
    public (ulong Seed, string? Observation) Detect(ulong from, int seeds)
    {
        for (var seed = from; seed < from + (ulong)seeds; seed++)
        {
            var failure = RunFailure.Of(() => ISimulator.Create(NeedsSickMembers, seed, Components).Run());
            if (failure is not null)
                return (seed, failure.Split('\n')[0]);
        }

        return (0, null);
    }
}
