// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Full;

/// <summary>Plans for an unreadable store, backup, schedule or rollback. Its Jobs and its stored objects stay as they are.</summary>
internal static class UnreadablePlanner
{
    /// <summary>Returns null if the resource is readable.</summary>
    public static BackupPlan<TStatus>? Plan<TStatus>(IRaftResource resource, TStatus status, DateTime now)
        where TStatus : JobOwnerStatus
    {
        if (resource.Unreadable is not { } problem)
            return null;
        var (previous, generation) = (status.Conditions ?? [], resource.Generation());
        var plan = new BackupPlan<TStatus>(status with
        {
            ObservedGeneration = generation,
            Conditions =
            [
                .. previous.Where(one => one.Type is not (ConditionTypes.Ready or ConditionTypes.Reconciling or ConditionTypes.Stalled)),
                .. ReadyState.Stalled(Finding.Unreadable(problem)).ToConditions(previous, generation, now),
            ],
        });
        return resource.DeletionTimestamp() is not null && resource.HasFinalizer(FinalizerRule.Finalizer)
            ? (plan with { Steps = [new BackupStep.RemoveFinalizer(FinalizerRule.Finalizer)] })
                .WithWarning("DeletionAbandoned", $"the backup's objects remain in their stores, because {problem}")
            : plan;
    }
}
