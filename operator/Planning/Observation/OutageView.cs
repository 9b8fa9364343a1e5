// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Observation;

/// <summary>A node that is missing or not ready, and that has the pod or the local volume of a member.</summary>
/// <param name="Since">Null if the node no longer exists.</param>
internal sealed record OutageView(string Node, DateTimeOffset? Since)
{
    /// <summary>When Kubernetes will evict the pod, or null if the pod tolerates the outage indefinitely.</summary>
    public DateTimeOffset? EvictsAt { get; init; }

    /// <summary>Whether only this node can reach the member's volume.</summary>
    public bool HasLocalVolume { get; init; }

    /// <summary>Whether the volume is local, and a new pod could not get a volume on another node.</summary>
    public bool LacksSpareVolume { get; init; }
}
