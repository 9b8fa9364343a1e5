// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules for mixed versions.</summary>
internal static class VersionMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new("commands are proposed regardless of the cluster version", new With<IgnoresGate>()),
        new("the cluster version rises when most members support it", new With<FollowsMajority>()),
    ];

    private sealed class With<T> : Components
        where T : MemberSoftware, new()
    {
        public override MemberSoftware CreateSoftware() => new T();
    }

    private sealed class IgnoresGate : MemberSoftware
    {
        public override bool CanPropose(Command command, uint clusterVersion) => true;
    }

    private sealed class FollowsMajority : MemberSoftware
    {
        public override uint Agree(IReadOnlyList<uint> accepted) => accepted.OrderDescending().ElementAt(accepted.Count / 2);
    }
}
