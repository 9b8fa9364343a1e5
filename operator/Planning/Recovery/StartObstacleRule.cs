// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Holds a cluster back for the <see cref="StartRule"/>. Each obstacle lets the start come only as far as it needs.</summary>
internal static class StartObstacleRule
{
    public static Step? BeforeObjects(ClusterView view) =>
        StartRule.FindObstacle(view) is { Kind: Obstacle.Replaced } obstacle ? WaitFor(obstacle) : null;

    /// <summary>Without a pod, the old data is never served, and nothing blocks the deletion of the PVCs.</summary>
    public static Step? BeforePods(ClusterView view) => StartRule.FindObstacle(view) switch
    {
        { Kind: Obstacle.ExistingData } obstacle => StopUnconfirmedPods(view) ?? (Step)WaitFor(obstacle),
        { Kind: Obstacle.Unchecked } obstacle => SuccessorJob.Advance(view, obstacle),
        _ => null,
    };

    public static Step? BeforeFormation(ClusterView view) => StartRule.FindObstacle(view) switch
    {
        { Kind: Obstacle.EmptyVolumes } obstacle => WaitFor(obstacle),
        { Kind: Obstacle.EarlierBackups or Obstacle.StoreUnreadable } obstacle => WaitFor(obstacle),
        { Kind: Obstacle.Unconfirmed or Obstacle.StoreUnchecked } obstacle =>
            BootstrapRule.Scale(view) ?? (Step)new Step.Wait(obstacle.Message, RequeueIntervals.Short),
        _ => null,
    };

    /// <summary>The pods have contradicted the record on their volumes. They have had no client Service.</summary>
    private static Step.Hibernate? StopUnconfirmedPods(ClusterView view) =>
        view.Observation.StatefulSet is { Spec.Replicas: > 0 } set && RetainedVolumes.Judge(view) == RetainedStandby.Refused
        && !view.Observation.Pods.Any(pod => pod.IsRestoringFiles)
            ? new("stopping all pods, because their cluster accepts writes", set.Metadata.Name, set.Metadata.Uid)
            : null;

    private static Step.Wait WaitFor(StartObstacle obstacle) => new(obstacle.Message, RequeueIntervals.Medium);
}
