// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>The observed state that the planners of stores, backups and schedules share.</summary>
internal sealed record JobObservation(AgentImage Image, DateTime Now)
{
    /// <summary>The Job that the status names as active, or null if it does not exist.</summary>
    public AgentJobView? ActiveJob { get; init; }

    public IReadOnlyList<AgentJobView> OwnedJobs { get; init; } = [];

    /// <summary>The referenced stores that exist.</summary>
    public IReadOnlyList<RaftBackupStore> Stores { get; init; } = [];
}

/// <summary>A resource for which the operator runs Jobs.</summary>
internal abstract class JobOwnerView<TStatus>(IKubernetesObject<V1ObjectMeta> owner, TStatus status, JobObservation observed)
    where TStatus : JobOwnerStatus
{
    public IKubernetesObject<V1ObjectMeta> Owner => owner;

    public TStatus Status => status;

    public JobObservation Observed => observed;

    public DateTime Now => observed.Now;

    /// <summary>Time limit for each Job.</summary>
    public abstract TimeSpan Deadline { get; }

    public BackupPlan<TStatus> Execute(BackupStep step) => new(status, step);

    /// <summary>Returns null if the store is missing or invalid; see <see cref="FindStoreProblem"/>.</summary>
    public RaftBackupStore? FindStore(string name) => FindStoreProblem(name) is null ? Lookup(name) : null;

    public AgentProblem? FindStoreProblem(string name) => StoreValidator.FindProblem(name, Lookup(name));

    /// <summary>Returns the reason why a task is not making progress, given the planned status.</summary>
    public AgentProblem? FindJobProblem(TStatus planned, string purpose, string store)
    {
        var isActive = planned.Jobs?.Active is { } job && (job.Purpose, job.Store) == (purpose, store);
        if (isActive && observed.ActiveJob?.StartProblem is { } cause)
            return cause;
        return FindStoreProblem(store)
            ?? (planned.FindFailure(purpose, store) is { } failure ? new AgentProblem(failure.Reason, failure.Message) : null);
    }

    /// <summary>Adds the conditions to a status. A condition without a finding does not apply and is omitted.</summary>
    public TStatus WithConditions(TStatus planned, ReadyState readiness, params (string Type, Finding? Finding)[] findings) => planned with
    {
        ObservedGeneration = owner.Generation(),
        Conditions =
        [
            .. findings.Select(each => each.Finding?.ToCondition(each.Type, status.Conditions, owner.Generation(), Now))
                .OfType<ClusterCondition>(),
            .. readiness.ToConditions(status.Conditions, owner.Generation(), Now),
        ],
    };

    private RaftBackupStore? Lookup(string name) => observed.Stores.FirstOrDefault(store => store.Name() == name);
}
