// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Planning.InPlace;

/// <summary>Runs the Jobs that precede a restore in place, one at a time under one name.</summary>
internal static class PreparationJob
{
    public static AgentJobView? Find(ClusterView view) =>
        view.Observation.InPlace.Job is { Terminating: false } job && job.OwnerUid == view.Desired.Uid ? job : null;

    public static ClusterLocation Locate(ClusterView view) =>
        new(view.Desired.Names.Namespace, view.Desired.Names.Cluster, view.Status.ClusterId!);

    public static RaftBackupStore? FindStore(ClusterView view, string name) =>
        view.Observation.Backups.Stores.FirstOrDefault(store => store.Name() == name);

    /// <summary>Returns why no Job can use a store, or null.</summary>
    public static string? FindProblem(ClusterView view, string store)
    {
        if (view.Observation.InPlace.Image is null)
            return BootstrapWorkloads.Disabled.Message;
        if (view.Observation.InPlace.Job is { Terminating: false } job && job.OwnerUid != view.Desired.Uid)
            return $"Job {job.Name} was not created for this RaftCluster: delete it";
        return StoreValidator.FindProblem(store, FindStore(view, store))?.Message;
    }

    public static AgentWorkload Describe(ClusterView view, RaftBackupStore store, AgentTask task) =>
        new(view.Desired.Cluster, view.Desired.Names.PreparationJob, task with { StatusUrl = AgentBuilder.StatusUrl })
        {
            Cluster = view.Desired.Cluster,
            Store = store,
            Secrets = AgentMounts.ClientSecrets(view.Desired.Cluster),
        };

    /// <summary>Returns null once the Job exists as desired, or while an earlier one is being deleted.</summary>
    public static InPlaceStep? Ensure(ClusterView view, AgentWorkload workload, string purpose)
    {
        var job = Find(view);
        var desired = AgentBuilder.Job(workload, view.Observation.InPlace.Image!, job);
        if (view.Observation.InPlace.Job is null)
            return new InPlaceStep.StartPreparation(purpose, desired);

        var isOutdated = job is not null && job.TemplateHash != desired.GetAnnotation(Labels.TemplateHash);
        return isOutdated ? new InPlaceStep.EndPreparation($"replacing Job {job!.Name} for {purpose}", job.Uid, desired) : null;
    }
}
