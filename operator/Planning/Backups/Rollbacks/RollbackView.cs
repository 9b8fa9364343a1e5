// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Rollbacks;

/// <param name="backups">The backups and schedules of the rollback's cluster.</param>
internal sealed class RollbackView(RaftRollback rollback, ClusterBackups backups, JobObservation observed)
    : JobOwnerView<RaftRollbackStatus>(rollback, GetStatusOfSpec(rollback), observed)
{
    public RaftRollbackSpec Spec { get; } = rollback.Spec;

    public RaftCluster? Cluster { get; init; }

    /// <summary>The report of the running agent, or null if it was not asked or did not respond.</summary>
    public AgentApi.RollbackReport? Report { get; init; }

    public override TimeSpan Deadline => TimeSpan.FromSeconds(Spec.DeadlineSeconds);

    public bool IsFinished => (Status.CompletedAt ?? Status.FailedAt) is not null;

    /// <summary>The store with the cluster's backups, or null if it has none.</summary>
    public string? StoreName => Spec.StoreRef?.Name
        ?? backups.Schedules.MaxBy(schedule => schedule.Spec.Archiving.Enabled)?.Spec.StoreRef.Name
        ?? backups.Backups.Where(backup => backup.Status.Position?.ClusterId == Spec.ClusterId)
            .MaxBy(backup => backup.Status.CompletedAt)?.Status.Store;

    /// <summary>The store for the Job. A broken one could keep the pod from starting, so it is used only if the spec names it.</summary>
    public RaftBackupStore? Store => StoreName is { } name && FindStore(name) is { } store
        && (Spec.StoreRef is not null || Finding.Read(store.Status.Conditions, BackupConditionTypes.Reachable)?.Status != false)
            ? store
            : null;

    /// <summary>The schedule that archives the log into that store, if any.</summary>
    public RaftBackupSchedule? Archive =>
        backups.Schedules.FirstOrDefault(schedule => schedule.Spec.Archiving.Enabled && schedule.Spec.StoreRef.Name == StoreName);

    /// <summary>The reason why this spec can never run. Kubernetes before 1.25 does not apply the validation rules.</summary>
    public AgentProblem? Refusal => this switch
    {
        _ when Spec.Target?.Time is null == Spec.Target?.Revision is null =>
            new("InvalidSpec", "set one of time and revision in spec.target"),
        { Spec: { Preview: false, RequestedRevision: null } } => new("InvalidSpec", "set spec.requestedRevision to the current revision"),
        { Cluster.Status.ClusterId: { } id } when id != Spec.ClusterId => new(
            nameof(AgentApi.AgentFailureReason.WrongCluster),
            $"the rollback is for the cluster ID {Spec.ClusterId}, but RaftCluster {Cluster.Name()} has the ID {id}"),
        _ => ResourceValidator.Validate("spec.pod.resources", Spec.Pod?.Resources).FirstOrDefault() is { } problem
            ? new("InvalidSpec", problem)
            : null,
    };

    /// <summary>The reason why the rollback must wait. A store that it has not named is optional.</summary>
    public AgentProblem? Obstacle => this switch
    {
        { Cluster: null } => new("ClusterNotFound", $"RaftCluster {Spec.ClusterRef.Name} does not exist"),
        _ when SourceMembers.Select(Cluster) is [] => new("ClusterUnavailable", $"waiting until RaftCluster {Cluster.Name()} has a leader"),
        _ => Spec.StoreRef is { } store ? FindStoreProblem(store.Name) : null,
    };

    /// <summary>A changed spec is a new request. Only the number of Jobs carries over, because it keeps their names unique.</summary>
    private static RaftRollbackStatus GetStatusOfSpec(RaftRollback rollback) => rollback.Status.ObservedGeneration == rollback.Generation()
        ? rollback.Status
        : new() { Jobs = rollback.Status.Jobs is { } jobs ? new() { Started = jobs.Started } : null };
}
