// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>
/// Determines from a cluster's status whether a rolling update is in progress. Because the status is persisted, the rollout limit holds
/// across operator restarts.
/// </summary>
internal static class Rollout
{
    /// <summary>The <see cref="ConditionTypes.UpToDate"/> reason while a rolling update is in progress.</summary>
    public const string Rolling = "Rolling";

    public static bool IsActive(RaftClusterStatus? status) =>
        status?.Conditions?.Any(condition => condition is { Type: ConditionTypes.UpToDate, Status: "False", Reason: Rolling }) == true;
}
