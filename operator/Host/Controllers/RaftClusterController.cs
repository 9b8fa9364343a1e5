// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Rbac;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using Raft.Operator.Api;
using Raft.Operator.Effects.Execution;
using Raft.Operator.Effects.Observation;
using Raft.Operator.Effects.Status;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Planning;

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
    typeof(V1Service), typeof(V1ServiceAccount), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch)]
[EntityRbac(
    typeof(V1PodDisruptionBudget),
    Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1Secret), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Create | RbacVerb.Update | RbacVerb.Patch)]
[EntityRbac(typeof(V1Pod), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Delete)]
[EntityRbac(typeof(V1PersistentVolumeClaim), Verbs = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1Node), typeof(V1StorageClass), Verbs = RbacVerb.Get)]
[EntityRbac(typeof(V1PersistentVolume), Verbs = RbacVerb.Get | RbacVerb.Patch)]
[EntityRbac(typeof(Corev1Event), Verbs = RbacVerb.Get | RbacVerb.Create | RbacVerb.Patch)]
internal sealed class RaftClusterController(
    IClusterObserver observer,
    IStepExecutor executor,
    IStatusWriter status,
    VolumeGuard guard,
    ClusterEvents events,
    ClusterMetrics metrics,
    RetryBackoff backoff,
    Leadership leadership,
    RolloutLimiter rollouts,
    TimeProvider time,
    ILogger<RaftClusterController> logger) : IEntityController<RaftCluster>
{
    /// <summary>Interval at which a settled cluster is reconciled if its leader does not support status streams.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>Requeue interval while the caches lag behind the operator's own writes. A watch event usually arrives sooner.</summary>
    private static readonly TimeSpan CacheInterval = TimeSpan.FromSeconds(5);

    public Task<ReconciliationResult<RaftCluster>> ReconcileAsync(RaftCluster entity, CancellationToken cancellationToken) =>
        leadership.RunAsync(entity, ReconcileAsLeaderAsync, cancellationToken);

    private async Task<ReconciliationResult<RaftCluster>> ReconcileAsLeaderAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        try
        {
            var (error, requeueAfter) = await RunAsync(entity, cancellationToken);
            if (error is not null)
                return Fail(entity, error);
            metrics.Reconciled("success");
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
        observer.Forget(entity);
        rollouts.Forget(entity);
        logger.LogInformation("{Namespace}/{Cluster} has been deleted", entity.Metadata.NamespaceProperty, entity.Metadata.Name);
        metrics.Remove(entity);
        return Task.FromResult(ReconciliationResult<RaftCluster>.Success(entity));
    }

    /// <summary>Runs one reconciliation. Returns the error if the step failed, and otherwise the requeue interval.</summary>
    private async Task<(string? Error, TimeSpan RequeueAfter)> RunAsync(RaftCluster entity, CancellationToken cancellationToken)
    {
        if (await observer.ObserveAsync(entity, cancellationToken) is not { } observation)
            return (null, CacheInterval);
        var (desired, now) = (new DesiredState(entity), time.GetUtcNow());
        var plan = Planner.Plan(desired, observation, now);
        if (plan.Step.IsDestructive)
        {
            observation = await observer.ObserveLiveAsync(entity, cancellationToken);
            plan = Planner.Plan(desired, observation, now);
        }

        if (!await rollouts.PermitAsync(entity, plan.Status, cancellationToken))
        {
            plan = Planner.Plan(desired, observation with { CanStartRollout = false }, now);
            // The new plan may be based on stale caches, so confirm a destructive step against the live state.
            if (plan.Step.IsDestructive)
            {
                observation = await observer.ObserveLiveAsync(entity, cancellationToken);
                plan = Planner.Plan(desired, observation with { CanStartRollout = false }, now);
            }
        }

        // This patch requires the observed resource version, so it must precede the status update, which changes the version.
        await guard.UpdateFinalizerAsync(entity, plan.Step, cancellationToken);
        metrics.Update(entity, plan.Status, observation.Secrets);
        if (await status.WriteAsync(entity, plan.Status, isTransient: plan.Step.Changes, cancellationToken))
            await events.PublishConditionsAsync(entity, plan.Status, cancellationToken);
        if (!plan.Step.Changes)
            return (null, GetInterval(entity, plan));

        var error = await executor.ExecuteAsync(entity, plan.Step, cancellationToken);
        await events.PublishStepAsync(entity, plan.Step, error, cancellationToken);
        if (error is not null)
        {
            await status.WriteAsync(entity, plan.Status, isTransient: false, cancellationToken);
            return ($"{plan.Step.GetType().Name} failed: {error}", default);
        }

        logger.LogInformation(
            "Executed {Step} for {Namespace}/{Cluster}: {Reason}",
            plan.Step.GetType().Name, entity.Metadata.NamespaceProperty, entity.Metadata.Name, plan.Step.Reason);
        return (null, observer.IsOutdated(entity) ? CacheInterval : plan.RequeueAfter);
    }

    /// <summary>Returns the delay until the next reconciliation. Jitter spreads the load from settled clusters over time.</summary>
    private TimeSpan GetInterval(RaftCluster cluster, Plan plan)
    {
        if (plan.Step is not Step.Nothing)
            return plan.RequeueAfter;
        return observer.IsWatched(cluster) || cluster.Metadata.DeletionTimestamp is not null
            ? plan.RequeueAfter * (0.75 + Random.Shared.NextDouble() / 2)
            : PollInterval;
    }
}
