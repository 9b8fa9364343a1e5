// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Rbac;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Host.Controllers;

/// <summary>
/// Reconciles a RaftCluster: observes it, plans the next step, reports the status and executes the step. <see cref="Planner"/> makes all
/// decisions.
/// </summary>
[EntityRbac(typeof(RaftCluster), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Patch)]
[GenericRbac(Groups = [RaftCluster.Group], Resources = ["raftclusters/status"], Verbs = RbacVerb.Patch)]
[GenericRbac(Groups = [RaftCluster.Group], Resources = ["raftclusters/finalizers"], Verbs = RbacVerb.Update)]
[EntityRbac(
    typeof(V1StatefulSet),
    Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(
    typeof(V1Service), typeof(V1ServiceAccount),
    Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(
    typeof(V1PodDisruptionBudget),
    Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(
    typeof(V1Secret),
    Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Update | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1Pod), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1PersistentVolumeClaim), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1Node), Verbs = RbacVerb.Get | RbacVerb.List)]
[EntityRbac(typeof(V1StorageClass), Verbs = RbacVerb.Get)]
[EntityRbac(typeof(V1PersistentVolume), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Patch)]
[EntityRbac(typeof(Corev1Event), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Create | RbacVerb.Update | RbacVerb.Patch)]
internal sealed class RaftClusterController(
    IKubernetesClient client,
    IClusterObserver observer,
    IStepExecutor executor,
    IStatusWriter status,
    VolumeGuard guard,
    ClusterEvents events,
    ClusterMetrics metrics,
    RetryBackoff backoff,
    StepHistories histories,
    Watchdog watchdog,
    RolloutLimiter rollouts,
    TimeProvider time,
    ILogger<RaftClusterController> logger) : IEntityController<RaftCluster>
{
    /// <summary>Maximum number of steps in one reconciliation, so that a busy cluster cannot starve the others.</summary>
    private const int StepsMax = 16;

    /// <summary>Requeue interval for a cluster that matches its spec but has no open status stream.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>Requeue interval while the caches lag behind the operator's own writes. A watch event usually arrives sooner.</summary>
    private static readonly TimeSpan CacheInterval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Requeue delay after a reconciliation reaches <see cref="StepsMax"/> steps. The delay prevents a busy loop if a step has no effect.
    /// </summary>
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(2);

    public Task<ReconciliationResult<RaftCluster>> ReconcileAsync(RaftCluster entity, CancellationToken cancellationToken) =>
        watchdog.RunAsync(entity, ReconcileAsLeaderAsync, cancellationToken);

    private async Task<ReconciliationResult<RaftCluster>> ReconcileAsLeaderAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        try
        {
            var (error, requeueAfter) = await RunAsync(entity, cancellationToken);
            if (error is not null)
                return Fail(entity, error);
            metrics.Reconciled(histories.Get(entity).Attempts.Exists(step => step.Error is not null) ? "failure" : "success");
            backoff.Reset(entity);
            return ReconciliationResult<RaftCluster>.Success(entity, requeueAfter);
        }
        catch (HttpOperationException error) when (error.Response?.StatusCode == HttpStatusCode.Conflict)
        {
            metrics.Reconciled("conflict");
            logger.LogDebug(
                "{Namespace}/{Cluster} changed during its reconciliation", entity.Metadata.NamespaceProperty, entity.Metadata.Name);
            return ReconciliationResult<RaftCluster>.Success(entity, backoff.NextDelay(entity));
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return Fail(entity, error.Message, error);
        }
    }

    /// <summary>
    /// Records a failure and schedules a retry. The failure is logged here because the runbooks need a message that does not depend on the
    /// KubeOps version.
    /// </summary>
    private ReconciliationResult<RaftCluster> Fail(RaftCluster entity, string message, Exception? error = null)
    {
        metrics.Reconciled("failure");
        logger.LogWarning(
            "Failed to reconcile {Namespace}/{Cluster}: {Error}", entity.Metadata.NamespaceProperty, entity.Metadata.Name, message);
        return ReconciliationResult<RaftCluster>.Failure(entity, message, error, backoff.NextDelay(entity));
    }

    /// <summary>Discards the in-memory state of a deleted cluster. Kubernetes garbage-collects the objects that it owned.</summary>
    public Task<ReconciliationResult<RaftCluster>> DeletedAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        backoff.Reset(entity);
        histories.Forget(entity);
        observer.Forget(entity);
        rollouts.Forget(entity);
        if (metrics.Remove(entity))
            logger.LogInformation("{Namespace}/{Cluster} has been deleted", entity.Metadata.NamespaceProperty, entity.Metadata.Name);
        return Task.FromResult(ReconciliationResult<RaftCluster>.Success(entity));
    }

    /// <summary>
    /// Executes steps until no further progress can be made. Returns either the failed step's error message or the requeue interval.
    /// </summary>
    /// <remarks>
    /// Each step is planned from a new observation. Requeueing the cluster after each step would also be correct, but with a long queue,
    /// all clusters would be in progress at the same time, each with open connections to its members.
    /// </remarks>
    private async Task<(string? Error, TimeSpan RequeueAfter)> RunAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        ClusterObservation? observation = null;
        for (var steps = 0; steps < StepsMax; steps++)
        {
            // The next step of an approved recovery is destructive, so a look at the caches would only add the timeouts of dead members.
            var isLive = entity.GetAnnotation(Labels.ApproveRecovery) is not null;
            observation = isLive
                ? await observer.ObserveLiveAsync(entity, cancellationToken)
                : await observer.ObserveAsync(entity, observation, cancellationToken);
            if (observation is null)
                return (null, CacheInterval);
            var plan = await PlanAsync(entity, observation, cancellationToken);
            // The caches can be stale, so confirm a destructive step against the live state.
            if (plan.Step.IsDestructive && !isLive)
                plan = await PlanAsync(entity, await observer.ObserveLiveAsync(entity, cancellationToken), cancellationToken);
            histories.Set(entity, plan.History);
            var isEntityUpdated = await ReportAsync(entity, observation, plan, cancellationToken);
            if (plan.Step is Step.Nothing)
                observer.CloseIdleConnections(entity);
            if (!plan.Step.Changes)
                return (null, await observer.AuditCachesAsync(entity, cancellationToken) ? GetInterval(entity, plan) : BusyInterval);
            if (IsAvailable(plan.Status) && !IsAvailable(entity.Status))
            {
                // The cluster now serves clients. Move it to the end of the queue, behind the clusters that may still be unavailable.
                observer.CloseIdleConnections(entity);
                return (null, TimeSpan.Zero);
            }

            if (await ExecuteAsync(entity, plan, cancellationToken) is { } error)
                return (error, default);
            if (!await observer.WaitForCachesAsync(entity, cancellationToken))
                return (null, CacheInterval);

            // Skip the reload after creating objects or issuing certificates, because these steps do not change the resource. A new cluster
            // needs about ten of them in a row, and each reload is expensive for the API server.
            if (!isEntityUpdated && plan.Step is (Step.CreateObject or Step.IssueCertificates))
                continue;

            // Reload the resource, so that the next step is planned from the updated status. If a user has changed or deleted the cluster
            // in the meantime, start a new reconciliation instead.
            var current = await client.GetAsync<RaftCluster>(entity.Name(), entity.Namespace(), cancellationToken);
            if (current is null || current.Uid() != entity.Uid() || current.Generation() != entity.Generation())
                return (null, TimeSpan.Zero);
            entity = current;
        }

        return (null, BusyInterval);
    }

    private static bool IsAvailable(RaftClusterStatus? status) =>
        status?.Conditions?.Any(condition => condition is { Type: ConditionTypes.Available, Status: "True" }) == true;

    private async Task<Plan> PlanAsync(RaftCluster entity, ClusterObservation observation, CancellationToken cancellationToken)
    {
        var (desired, now) = (new DesiredState(entity), time.GetUtcNow());
        var history = histories.Get(entity);
        var plan = Planner.Plan(desired, observation, now, history);
        return await rollouts.PermitAsync(entity, plan.Status, cancellationToken)
            ? plan
            : Planner.Plan(desired, observation with { CanStartRollout = false }, now, history);
    }

    /// <summary>Updates the finalizer, the metrics and the status. Returns whether the resource has been changed.</summary>
    private async Task<bool> ReportAsync(RaftCluster entity, ClusterObservation observation, Plan plan, CancellationToken cancellationToken)
    {
        // This patch requires the observed resource version, so it must precede the status update, which changes the version.
        var guarded = await guard.UpdateFinalizerAsync(entity, plan.Step, cancellationToken);
        metrics.Update(entity, plan.Status, observation.Secrets, observation.Backups);
        var isStatusWritten = await status.WriteAsync(entity, plan.Status, isTransient: plan.Step.Changes, cancellationToken);
        if (isStatusWritten)
            await events.PublishConditionsAsync(entity, plan.Status, cancellationToken);
        return isStatusWritten || !ReferenceEquals(guarded, entity);
    }

    /// <summary>Executes the planned step. Returns the error message, or null if the step succeeded.</summary>
    private async Task<string?> ExecuteAsync(RaftCluster entity, Plan plan, CancellationToken cancellationToken)
    {
        watchdog.Allow(entity, Watchdog.DurationMax);
        var error = await executor.ExecuteAsync(entity, plan.Step, cancellationToken);
        var isRetry = plan.History.Find(plan.Step) is { IsStuck: true };
        histories.Set(entity, plan.History.Add(plan.Step, error, time.GetUtcNow()));
        if (error is not null)
        {
            await events.PublishFailureAsync(entity, plan.Step, error, isRetry, cancellationToken);
            await status.WriteAsync(entity, plan.Status, isTransient: false, cancellationToken);

            // The history delays a stuck step. Delaying the whole cluster as well would let several stuck steps starve all others.
            if (histories.Get(entity).Find(plan.Step) is { IsStuck: true })
                backoff.Reset(entity);
            return $"{plan.Step.GetType().Name} failed: {error}";
        }

        backoff.Reset(entity);
        await events.PublishStepAsync(entity, plan.Step, cancellationToken);
        logger.LogInformation(
            "Executed {Step} for {Namespace}/{Cluster}: {Reason}",
            plan.Step.GetType().Name, entity.Metadata.NamespaceProperty, entity.Metadata.Name, plan.Step.Reason);
        return null;
    }

    /// <summary>Returns the delay until the next reconciliation. Jitter spreads the load from steady-state clusters over time.</summary>
    private TimeSpan GetInterval(RaftCluster cluster, Plan plan)
    {
        if (plan.Step is not Step.Nothing)
            return plan.RequeueAfter;
        return observer.IsWatched(cluster) || cluster.Metadata.DeletionTimestamp is not null || plan.Status.Phase == Phases.Hibernated
            ? plan.RequeueAfter * (1 - Random.Shared.NextDouble() / 3)
            : PollInterval;
    }
}
