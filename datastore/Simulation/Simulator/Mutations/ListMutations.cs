// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules of lists.</summary>
internal static class ListMutations
{
    public static IReadOnlyList<Mutation> All { get; } = [new("a list names the revision of its last part", new NamesLastRevision())];

    private sealed class NamesLastRevision : Components
    {
        public override long ListRevision(RangeList list, long lastViewRevision) => lastViewRevision;
    }
}
