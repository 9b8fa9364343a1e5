// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>
/// The planner's memory of its operations, which survives a restart of the operator. It is stored in conditions, which users also read.
/// No decision reads them in another way, so a report may change anything that this type does not read.
/// </summary>
internal sealed record RecordedProgress
{
    /// <summary>The reason of the condition UpToDate during a rolling update.</summary>
    public const string Rolling = "Rolling";

    /// <summary>The reason of the condition Hibernated until the last pod has stopped.</summary>
    public const string Stopping = "Stopping";

    /// <summary>The reason of the condition MovingVolumes while there is a <see cref="VolumeMove.Fallback"/>.</summary>
    public const string UsingPreviousClass = "UsingPreviousClass";

    /// <summary>Whether the cluster has never had all its members.</summary>
    public bool IsCreating { get; private init; }

    /// <summary>Whether the cluster has been parked, and has not had a quorum since.</summary>
    public bool WasParked { get; private init; }

    /// <summary>Whether a move has been announced, and has not ended.</summary>
    public bool HasMoveBegun { get; private init; }

    /// <summary>Whether the move has fallen back to the previous storage class with the present spec.</summary>
    public bool UsesPreviousClass { get; private init; }

    /// <summary>Whether a rolling update has begun. It counts towards the rollout limit.</summary>
    public bool IsRolling { get; private init; }

    /// <summary>Since when pods have had an outdated template, or null.</summary>
    public DateTime? OutdatedSince { get; private init; }

    /// <summary>Whether the members should move, because one node or zone holds a majority.</summary>
    public bool AwaitsFreeNode { get; private init; }

    /// <param name="status">Another status than that of the cluster, such as a planned one.</param>
    public static RecordedProgress Of(RaftCluster cluster, RaftClusterStatus? status = null)
    {
        status ??= cluster.Status;
        var (move, update) = (Find(ConditionTypes.MovingVolumes), Find(ConditionTypes.UpToDate));
        return new()
        {
            IsCreating = status?.Phase == Phases.Creating,
            WasParked = Find(ConditionTypes.Hibernated)?.Reason is Stopping or Phases.Hibernated or Phases.Waking,
            HasMoveBegun = move?.Status == "True",
            UsesPreviousClass = move?.Reason == UsingPreviousClass && move.ObservedGeneration == cluster.Generation(),
            IsRolling = update is { Status: "False", Reason: Rolling },
            OutdatedSince = update?.Status == "False" ? update.LastTransitionTime : null,
            AwaitsFreeNode = cluster.Spec.Placement?.Rebalance == true && Find(ConditionTypes.QuorumAtRisk)?.Status == "True",
        };

        ClusterCondition? Find(string type) => status?.Conditions?.FirstOrDefault(condition => condition.Type == type);
    }
}
