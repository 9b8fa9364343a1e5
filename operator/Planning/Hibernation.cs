// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

internal enum SleepState
{
    Awake,

    /// <summary>The pods are stopping or have stopped, because of <c>spec.hibernated</c>.</summary>
    Parked,

    /// <summary>The cluster is waking, and still lacks pods. They get their former template.</summary>
    StartingPods,

    /// <summary>The cluster is waking, and has not had a quorum yet.</summary>
    AwaitingQuorum,
}

/// <summary>Determines how far a cluster has come in parking or waking.</summary>
internal static class Hibernation
{
    public static SleepState FindState(ClusterFacts facts, RecordedProgress progress) => facts switch
    {
        { IsParked: true } => SleepState.Parked,
        _ when !progress.WasParked || !facts.Bootstrapped || facts.HasQuorum => SleepState.Awake,
        { Observation: { Warnings.IsEmpty: true, Pods.Length: var pods } } when pods < Math.Max(1, facts.StatefulSetReplicas) =>
            SleepState.StartingPods,
        _ => SleepState.AwaitingQuorum,
    };

    public static Operations ToOperations(this SleepState state) => state switch
    {
        SleepState.Parked => Operations.Sleep,
        SleepState.StartingPods => Operations.Sleep | Operations.Waking,
        SleepState.AwaitingQuorum => Operations.Waking,
        _ => Operations.None,
    };
}
