// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Stores;

/// <summary>Decides the next step for a RaftBackupStore.</summary>
internal static class StorePlanner
{
    private static readonly JobSequence<BackupStoreView, RaftBackupStoreStatus> Sequence = new(new ProbeRule());

    public static BackupPlan<RaftBackupStoreStatus> Plan(BackupStoreView view)
    {
        var plan = Sequence.Decide(view) ?? view.Status.ToPlan();
        var reachable = Reachable(view, plan.Status);
        var isStalled = reachable.Reason == StoreValidator.Invalid
            || (plan.Status.FindFailure(ProbeRule.Name, view.Owner.Name()) is { Count: >= 3 } failure
                && ProbeRule.HasCurrentTrigger(view, failure.Trigger));
        var status = view.WithConditions(plan.Status, ReadyState.Of(reachable, isStalled), (BackupConditionTypes.Reachable, reachable));
        return (plan with { Status = status })
            .RequeueAtEarliest(
                view.Now, Sequence.NextCheck(view), ProbeRule.NextProbe(view.Owner.Metadata.Name, view.Backups, plan.Status));
    }

    private static Finding Reachable(BackupStoreView view, RaftBackupStoreStatus status)
    {
        if (view.FindJobProblem(status, ProbeRule.Name, view.Owner.Name()) is { } problem)
            return new Finding(false, problem.Reason, problem.Message);
        var keys = status.Clusters?.FirstOrDefault(cluster => cluster.Problem is not null) is { } unreadable
            ? $"but backups of {unreadable.Namespace}/{unreadable.Name} cannot be read: {unreadable.Problem}"
            : "and no encryption key is missing";
        return status.ProbeTrigger == view.Trigger
            ? new Finding(true, "ProbeSucceeded", $"a test object was written and read, {keys}")
            : new Finding(null, "Probing", "waiting for the result of the probe");
    }
}
