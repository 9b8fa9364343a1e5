// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Rollbacks;

/// <summary>Decides the next step for a RaftRollback, and derives its phase and its conditions.</summary>
internal static class RollbackPlanner
{
    private static readonly JobSequence<RollbackView, RaftRollbackStatus> Sequence = new(new RollbackRule());

    private static readonly TimeSpan JobCreationTime = TimeSpan.FromSeconds(3);

    public static BackupPlan<RaftRollbackStatus> Plan(RollbackView view)
    {
        var plan = RestoredRollbackRule.Decide(view) ?? Sequence.Decide(view) ?? view.Status.ToPlan();
        if (RestoredRollbackRule.Record(view) is { } record)
            plan = plan with { Steps = [record, .. plan.Steps] };

        var (status, isRunning) = (plan.Status, plan.Status.Jobs?.Active is not null);
        if (isRunning && view is { Report: { } report, Status.Jobs.Active: not null })
            status = RollbackStatus.WithProgress(status, report, view.Now);

        var (phase, ready) = Assess(view, status);
        status = status with
        {
            Phase = phase,
            Undo = status.RequestedRevision is { } revision ? DescribeUndo(view, revision) : null,
            NeedsLimits = status.Jobs?.Active?.NeedsLimits ?? status.NeedsLimits,
        };
        return (plan with { Status = view.WithConditions(status, ReadyState.Of(ready, isStalled: phase == BackupPhases.Failed)) })
            .RequeueAtEarliest(view.Now, isRunning ? view.Now.AddSeconds(1) : Sequence.NextCheck(view));
    }

    private static (string Phase, Finding Ready) Assess(RollbackView view, RaftRollbackStatus status)
    {
        var (failure, isPreview) = (status.Jobs?.Failures?.LastOrDefault(), view.Spec.Preview);
        var counts = RollbackStatus.Describe(status.Counts, isPreview)
            + (status.CountsIncomplete == true && !isPreview ? "; an attempt that was killed may have written more" : "");
        if (status.CompletedAt is not null)
            return (BackupPhases.Completed, new(true, isPreview ? "Previewed" : "RolledBack", counts));

        if (status.FailedAt is not null && failure is not null)
        {
            var written = isPreview || status.Counts is null ? "" : $" The rollback has {counts}.";
            return (BackupPhases.Failed, new(false, failure.Reason, $"{failure.Message.TrimEnd('.')}.{written}"));
        }

        if (status.Jobs?.Active is { } job)
        {
            var problem = view.Observed.ActiveJob is null && view.Now - job.StartedAt >= JobCreationTime
                ? new("JobNotCreated", $"Job {job.Name} cannot be created; see `kubectl describe raftrollback {view.Owner.Metadata.Name}`")
                : view.Observed.ActiveJob?.StartProblem;
            return (BackupPhases.Running, new(false, problem?.Reason ?? "Running", problem?.Message ?? Describe(status.Progress, job)));
        }

        return view.Refusal is { } refusal ? (BackupPhases.Failed, new(false, refusal.Reason, refusal.Message))
            : view.Obstacle is { } obstacle ? (BackupPhases.Pending, new(false, obstacle.Reason, obstacle.Message))
            : failure is null ? (BackupPhases.Pending, new(false, "Pending", "the rollback has not started yet"))
            : (BackupPhases.Pending, new(false, failure.Reason, $"retrying: {failure.Message}"));
    }

    private static string Describe(RollbackProgressStatus? progress, ActiveJobStatus job) => progress?.Stage switch
    {
        null => $"starting Job {job.Name}",
        nameof(RollbackStage.Restoring) => "restoring a backup, and replaying the log",
        nameof(RollbackStage.ServingValues) => "waiting for the client that has asked for the values",
        nameof(RollbackStage.Writing) => $"writing: {progress.Done} of {progress.Total} keys",
        _ => $"comparing: {progress.Done} keys",
    };

    private static string DescribeUndo(RollbackView view, long revision) => view switch
    {
        { Archive: { } schedule } when Finding.Read(schedule.Status.Conditions, BackupConditionTypes.Archiving)?.Status == true =>
            $"the log archive keeps revision {revision} as long as its retention allows",
        { Cluster.Spec.Compaction.Retention: { } retention } =>
            $"no log archive keeps revision {revision}, and compaction removes it after the retention of {retention}",
        _ => $"no log archive keeps revision {revision}; the history has it until a client compacts",
    };
}
