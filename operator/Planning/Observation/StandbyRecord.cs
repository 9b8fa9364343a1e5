// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Observation;

/// <summary>Notes on a PVC that its cluster is a standby, has been promoted or is frozen. It outlives the RaftCluster.</summary>
/// <param name="Phase">Following, Promoted or Frozen. The members may already be in a later phase.</param>
/// <param name="Source">A hash of the source's URLs when the cluster last followed, or an empty text if it never has.</param>
internal sealed record StandbyRecord(string Phase, string Source)
{
    /// <summary>The record after an agent has found a successor. No hash equals its source.</summary>
    public static readonly StandbyRecord Replaced = new(StandbyPhases.Promoted, "replaced");

    public static StandbyRecord? Parse(string? text) =>
        text?.Split('/') is [StandbyPhases.Following or StandbyPhases.Promoted or StandbyPhases.Frozen, var source] parts
            ? new(parts[0], source)
            : null;

    public override string ToString() => $"{Phase}/{Source}";
}
