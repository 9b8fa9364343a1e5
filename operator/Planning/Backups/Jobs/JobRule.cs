// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>A task that is due and whose preconditions are met.</summary>
/// <param name="Trigger">Identifies the reason for the task. After a failure, a new trigger starts a Job without backoff.</param>
/// <param name="Build">Describes the Job, given its name.</param>
internal sealed record DueJob(string Store, string? Trigger, Func<string, AgentWorkload> Build);

/// <summary>Defines when one kind of Job is due and how its outcome changes the status of its owner.</summary>
/// <param name="purpose">A lowercase word that identifies the task in the status and in the Job's name.</param>
internal abstract class JobRule<TView, TStatus>(string purpose)
    where TView : JobOwnerView<TStatus>
    where TStatus : JobOwnerStatus
{
    public string Purpose => purpose;

    public virtual TimeSpan RetryDelayMax => TimeSpan.FromHours(1);

    public abstract IEnumerable<DueJob> FindDue(TView view);

    /// <summary>Whether to cancel a running Job because its result is no longer needed.</summary>
    public virtual bool IsObsolete(TView view, ActiveJobStatus job) => false;

    public virtual BackupPlan<TStatus> OnStarted(TView view, TStatus status, ActiveJobStatus job) => new(status);

    /// <summary>Applies a successful result. Returns null if the result lacks the data that this task must produce.</summary>
    public abstract BackupPlan<TStatus>? OnSucceeded(TView view, TStatus status, ActiveJobStatus job, AgentResult result);

    public abstract BackupPlan<TStatus> OnFailed(TView view, TStatus status, FailedJobStatus failure);
}
