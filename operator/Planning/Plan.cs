// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning;

/// <summary>The planner's output: the next step and the new status.</summary>
/// <param name="Rule">Name of the rule that returned the step.</param>
/// <param name="Status">The new status of the RaftCluster.</param>
internal sealed record Plan(string Rule, Step Step, RaftClusterStatus Status)
{
    /// <summary>Time until the restart scheduled by <c>spec.restartAt</c>, or null if no restart is pending.</summary>
    public TimeSpan? UntilRestart { get; init; }

    /// <summary>The history to which the execution of the step is added.</summary>
    public StepHistory History { get; init; } = StepHistory.Empty;

    /// <summary>Whether the nodes must be polled, because no event signals that a member can move.</summary>
    public bool AwaitsFreeNode { get; init; }

    /// <summary>
    /// The delay until the next reconciliation. A change to one of the cluster's objects triggers a reconciliation sooner.
    /// </summary>
    public TimeSpan RequeueAfter => Step switch
    {
        Step.Wait wait => wait.RequeueAfter,
        // Poll while the NOSPACE alarm is active, because no event signals that the store has shrunk enough for the alarm to be disarmed.
        Step.Nothing when IsTrue(ConditionTypes.NoSpace) || IsTrue(ConditionTypes.Reconciling) || AwaitsFreeNode =>
            RequeueIntervals.Medium,
        // The status of a standby shows its lag.
        Step.Nothing when Status.Standby.IsStandby() && !(UntilRestart < RequeueIntervals.Long) => RequeueIntervals.Long,
        Step.Nothing when UntilRestart < RequeueIntervals.Settled => UntilRestart.Value,
        Step.Nothing => RequeueIntervals.Settled,
        _ => TimeSpan.Zero,
    };

    private bool IsTrue(string type) => Status.Conditions?.Any(condition => condition.Type == type && condition.Status == "True") == true;
}
