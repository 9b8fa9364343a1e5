// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>
/// Runs the Jobs of one resource, one at a time. Each Job goes through five steps, in separate reconciliations: record its name, create it,
/// record its UID, record its outcome, and delete it. This order ensures that an operator restart neither starts a second Job nor loses a
/// result.
/// </summary>
/// <param name="rules">The kinds of Jobs, in order of priority.</param>
internal sealed class JobSequence<TView, TStatus>(params JobRule<TView, TStatus>[] rules)
    where TView : JobOwnerView<TStatus>
    where TStatus : JobOwnerStatus
{
    /// <summary>The polling interval for an active Job. No event is raised when its deadline passes or its node is lost.</summary>
    private const int PollSeconds = 10;

    /// <summary>How long a Job can begin. <see cref="AttemptRule"/> gives up much earlier; the rest allows for wrong clocks.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    public BackupPlan<TStatus>? Decide(TView view) =>
        DeleteUnused(view) ?? (view.Status.Jobs?.Active is { } active ? Follow(view, active) : Start(view));

    public DateTime? NextCheck(TView view) => view.Status.Jobs?.Active is null
        ? rules.SelectMany(rule => rule.FindDue(view).Select(due => RetryAt(view, rule, due))).Min()
        : view.Now.AddSeconds(PollSeconds);

    /// <summary>Deletes unneeded Jobs. The last failed Job of each task is kept for its logs, unless its container could run.</summary>
    private static BackupPlan<TStatus>? DeleteUnused(TView view)
    {
        var jobs = view.Status.Jobs;
        var unused = view.Observed.OwnedJobs.FirstOrDefault(job => !job.Terminating && job.Name != jobs?.Active?.Name
            && (job.FinishedAt is null || jobs?.Failures?.Any(failure => failure.Name == job.Name) != true));
        return unused is null ? null : view.Execute(new BackupStep.DeleteJob(unused.Name, unused.Uid));
    }

    private BackupPlan<TStatus>? Start(TView view)
    {
        foreach (var rule in rules)
        {
            if (rule.FindDue(view).FirstOrDefault(due => (RetryAt(view, rule, due) ?? view.Now) <= view.Now) is not { } due)
                continue;
            var jobs = view.Status.Jobs ?? new AgentJobsStatus();
            var job = new ActiveJobStatus
            {
                Name = GetNextName(view, rule.Purpose, jobs),
                Purpose = rule.Purpose,
                Store = due.Store,
                Trigger = due.Trigger,
                StartedAt = view.Now,
            };
            return rule.OnStarted(view, view.Status with { Jobs = jobs with { Started = jobs.Started + 1, Active = job } }, job);
        }

        return null;
    }

    private BackupPlan<TStatus>? Follow(TView view, ActiveJobStatus active)
    {
        if (rules.FirstOrDefault(rule => rule.Purpose == active.Purpose) is not { } rule || rule.IsObsolete(view, active))
            return new(view.Status.WithActiveJob(null));
        if (AttemptRule.FindFailure(view, active) is { } problem)
            return Fail(view, rule, active, problem);
        return view.Observed.ActiveJob switch
        {
            null => Create(view, rule, active),
            { Result: { } result } => rule.OnSucceeded(view, view.Status.WithOutcome(active, failure: null), active, result)
                ?? Fail(view, rule, active, new AgentProblem("InvalidResult", $"the result of Job {active.Name} is incomplete")),
            { StartProblem.DemandsLimits: true } when active.NeedsLimits is null => RepeatWithLimits(view, active),
            var job when active.Uid is null => new(view.Status.WithActiveJob(active with { Uid = job.Uid })),
            _ => null,
        };
    }

    private static string GetNextName(TView view, string purpose, AgentJobsStatus jobs) =>
        AgentNames.Join(view.Owner.Name(), $"{purpose}-{AgentNames.Hash($"{view.Owner.Uid()}/{jobs.Started}")}");

    /// <summary>The attempt continues with another Job, so the rejection does not count as a failure.</summary>
    private static BackupPlan<TStatus> RepeatWithLimits(TView view, ActiveJobStatus active)
    {
        var jobs = view.Status.Jobs!;
        var next = active with { Name = GetNextName(view, active.Purpose, jobs), Uid = null, NeedsLimits = true };
        return new(view.Status with { Jobs = jobs with { Started = jobs.Started + 1, Active = next } });
    }

    private static BackupPlan<TStatus> Create(TView view, JobRule<TView, TStatus> rule, ActiveJobStatus active)
    {
        if (rule.FindDue(view).FirstOrDefault(due => (due.Store, due.Trigger) == (active.Store, active.Trigger)) is not { } due)
            return new(view.Status.WithActiveJob(null));
        var workload = due.Build(active.Name) with
        {
            Deadline = view.Deadline,
            Expiry = active.StartedAt + Lifetime,
            NeedsLimits = active.NeedsLimits == true,
        };
        return view.Execute(new BackupStep.CreateJob(AgentBuilder.Job(workload, view.Observed.Image)));
    }

    private static BackupPlan<TStatus> Fail(TView view, JobRule<TView, TStatus> rule, ActiveJobStatus job, AgentProblem problem)
    {
        var failure = new FailedJobStatus
        {
            Name = job.Name,
            Purpose = job.Purpose,
            Store = job.Store,
            Trigger = job.Trigger,
            Count = (view.Status.FindFailure(job.Purpose, job.Store)?.Count ?? 0) + 1,
            At = view.Now,
            Reason = problem.Reason,
            Message = problem.Message,
        };
        return rule.OnFailed(view, view.Status.WithOutcome(job, failure), failure);
    }

    private static DateTime? RetryAt(TView view, JobRule<TView, TStatus> rule, DueJob due) =>
        view.Status.FindFailure(rule.Purpose, due.Store) is { } failure && failure.Trigger == due.Trigger
            ? failure.RetryAt(rule.RetryDelayMax)
            : null;
}
