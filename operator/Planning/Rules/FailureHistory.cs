// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Rules;

/// <summary>
/// Tracks container exits that may indicate damaged data. Kubernetes reports only the last exit code and the total number of restarts, so
/// the status stores the restart count at which the operator first observed that exit code.
/// </summary>
internal static class FailureHistory
{
    /// <summary>Number of restarts after which a failure counts as repeated. Two restarts mean three exits in a row.</summary>
    private const int RestartsMin = 2;

    /// <summary>How long a pod must be ready before its earlier failures are disregarded.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(5);

    /// <summary>Returns the failure to record in the status, or null if there is none.</summary>
    public static MemberFailure? Find(ClusterView view, PodView? pod)
    {
        if (pod is not { ExitCode: DamagedMemberRule.DataDamaged or DamagedMemberRule.Failed }
            || (pod.Ready && view.Now - pod.ReadyChangedAt >= RecoveryTime))
            return null;
        var previous = view.Status.Members?.FirstOrDefault(member => member.PodUid == pod.Uid)?.Failure;
        return previous?.ExitCode == pod.ExitCode
            ? previous
            : new MemberFailure { ExitCode = pod.ExitCode.Value, SinceRestart = pod.Restarts };
    }

    /// <summary>Whether the server has exited at least three times in a row with its current exit code.</summary>
    public static bool IsRepeated(ClusterView view, PodView pod) => pod.Restarts - Find(view, pod)?.SinceRestart >= RestartsMin;
}
