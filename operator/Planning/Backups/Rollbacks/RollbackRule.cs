// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Rollbacks;

/// <summary>Runs the agent, and runs it again after an interruption.</summary>
internal sealed class RollbackRule() : JobRule<RollbackView, RaftRollbackStatus>("rollback")
{
    public const int AttemptsMax = 5;

    public override TimeSpan RetryDelayMax => TimeSpan.FromSeconds(30);

    public override IEnumerable<DueJob> FindDue(RollbackView view)
    {
        if (view is not { IsFinished: false, Refusal: null, Obstacle: null, Cluster: { } cluster, Spec: var spec })
            yield break;

        var store = view.Store;
        var task = new RollbackTask(
            new(cluster.Namespace(), cluster.Name(), spec.ClusterId), AgentMounts.Service(cluster), spec.Prefix,
            new(spec.Target?.Time?.ToUniversalTime(), spec.Target?.Revision), AgentMounts.Scratch)
        {
            RequestedRevision = spec.RequestedRevision,
            IsPreview = spec.Preview,
            Store = store is null ? null : AgentMounts.Store(store),
            IsArchiving = view.Archive is not null,
            Values = spec.ValuesTokenHash is { } hash ? new(hash) : null,
            StatusUrl = AgentBuilder.StatusUrl,
        };
        yield return new DueJob(store?.Name() ?? "", $"{view.Owner.Generation()}", name => new(view.Owner, name, task)
        {
            Store = store,
            Cluster = cluster,
            Capacity = spec.Pod,
            Secrets = AgentMounts.ClientSecrets(cluster),
        });
    }

    public override BackupPlan<RaftRollbackStatus>? OnSucceeded(
        RollbackView view, RaftRollbackStatus status, ActiveJobStatus job, AgentResult result)
    {
        if (result.Rollback is not { } report)
            return null;
        var completed = RollbackStatus.EndAttempt(status, report) with { CompletedAt = view.Now };
        return view.Spec.Preview
            ? completed.ToPlan()
            : completed.ToPlan().WithEvent("RolledBack", RollbackStatus.Describe(completed.Counts, isPreview: false));
    }

    public override BackupPlan<RaftRollbackStatus> OnFailed(RollbackView view, RaftRollbackStatus status, FailedJobStatus failure)
    {
        // Anything else needs a person. A retry that succeeded hours later would surprise them.
        var reported = view.Observed.ActiveJob?.Result;
        var isTemporary = reported?.Failure?.Reason is null or AgentFailureReason.Interrupted or AgentFailureReason.MemberUnavailable
            or AgentFailureReason.StoreUnreachable or AgentFailureReason.InternalError;

        status = RollbackStatus.EndAttempt(status, reported?.Rollback);
        if (reported is null && view.Observed.ActiveJob?.StartProblem is null)
            status = status with { CountsIncomplete = true };
        return isTemporary && failure.Count < AttemptsMax
            ? status.ToPlan().WithWarning("RollbackAttemptFailed", $"attempt {failure.Count} of {AttemptsMax} failed: {failure.Message}")
            : (status with { FailedAt = view.Now }).ToPlan().WithWarning("RollbackFailed", failure.Message);
    }
}
