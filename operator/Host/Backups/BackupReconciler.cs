// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Events;
using KubeOps.Abstractions.Rbac;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Backups;
using Raft.Operator.Extensions.Events;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Planning.Backups;
using Raft.Operator.Planning.Backups.Full;

namespace Raft.Operator.Host.Backups;

/// <summary>
/// Reconciles a store, backup, schedule or rollback: writes the planned status, publishes the events and executes the steps. The
/// resulting watch events trigger the next reconciliation.
/// </summary>
[EntityRbac(typeof(RaftBackupStore), typeof(RaftRollback), Verbs = Read | RbacVerb.Patch)]
[EntityRbac(typeof(RaftBackupSchedule), Verbs = Read)]
[EntityRbac(typeof(RaftBackup), typeof(V1Deployment), Verbs = Read | RbacVerb.Create | RbacVerb.Patch | RbacVerb.Delete)]
[EntityRbac(typeof(V1Job), Verbs = Read | RbacVerb.Create | RbacVerb.Delete)]
[GenericRbac(
    Groups = [RaftCluster.Group],
    Resources = ["raftbackupstores/status", "raftbackups/status", "raftbackupschedules/status", "raftrollbacks/status"],
    Verbs = RbacVerb.Patch)]
internal sealed class BackupReconciler(
    BackupExecutor executor, EventThrottle events, Watchdog watchdog, RetryBackoff backoff, ClusterMetrics metrics, TimeProvider time,
    ILogger<BackupReconciler> logger)
{
    private const RbacVerb Read = RbacVerb.Get | RbacVerb.List | RbacVerb.Watch;

    /// <summary>Requeue interval after a change, in case no watch event follows.</summary>
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromSeconds(2);

    public Task<ReconciliationResult<T>> RunAsync<T, TStatus>(
        T resource, Func<CancellationToken, Task<BackupPlan<TStatus>>> plan, CancellationToken cancellationToken)
        where T : IRaftResource, IStatus<TStatus>
        where TStatus : JobOwnerStatus =>
        watchdog.RunAsync(resource, (_, leading) => RunAsLeaderAsync(resource, plan, leading), cancellationToken);

    public Task<ReconciliationResult<T>> ForgetAsync<T>(T resource)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        backoff.Reset(resource);
        return Task.FromResult(ReconciliationResult<T>.Success(resource));
    }

    private async Task<ReconciliationResult<T>> RunAsLeaderAsync<T, TStatus>(
        T resource, Func<CancellationToken, Task<BackupPlan<TStatus>>> createPlan, CancellationToken cancellationToken)
        where T : IRaftResource, IStatus<TStatus>
        where TStatus : JobOwnerStatus
    {
        try
        {
            var plan = UnreadablePlanner.Plan(resource, resource.Status, time.GetUtcNow().UtcDateTime)
                ?? await createPlan(cancellationToken);
            var updated = await executor.WriteStatusAsync(resource, plan.Status, cancellationToken);
            foreach (var (isWarning, reason, message) in plan.Events)
                await PublishAsync(resource, isWarning, reason, message, cancellationToken);
            await Task.WhenAll(plan.Steps.Select(step => ExecuteAsync(updated, step, cancellationToken)));

            metrics.Reconciled("success");
            backoff.Reset(resource);
            var hasChanged = plan.Steps.Count > 0 || updated.ResourceVersion() != resource.ResourceVersion();
            return ReconciliationResult<T>.Success(updated, hasChanged ? ChangeInterval : GetDelay(plan.RequeueAt));
        }
        catch (HttpOperationException error) when (IsStale(error))
        {
            metrics.Reconciled("conflict");
            return ReconciliationResult<T>.Success(resource, backoff.NextDelay(resource));
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            metrics.Reconciled("failure");
            logger.LogWarning(
                "Failed to reconcile {Kind} {Namespace}/{Name}: {Error}",
                resource.Kind, resource.Namespace(), resource.Name(), error.Message);
            return ReconciliationResult<T>.Failure(resource, error.Message, error, backoff.NextDelay(resource));
        }
    }

    private async Task ExecuteAsync<T>(T resource, BackupStep step, CancellationToken cancellationToken)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await executor.ExecuteAsync(resource, step, cancellationToken);
        }
        catch (Exception error) when (error is StepRejectedException || (error is HttpOperationException http && !IsStale(http)))
        {
            await PublishAsync(resource, isWarning: true, $"{step.GetType().Name}Failed", error.Message, cancellationToken);
            throw;
        }
    }

    private Task PublishAsync(
        IKubernetesObject<V1ObjectMeta> resource, bool isWarning, string reason, string message, CancellationToken cancellationToken)
    {
        logger.Log(
            isWarning ? LogLevel.Warning : LogLevel.Information, "{Reason} for {Kind} {Namespace}/{Name}: {Message}",
            reason, resource.Kind, resource.Namespace(), resource.Name(), message);
        return events.PublishAsync(resource, reason, message, isWarning ? EventType.Warning : EventType.Normal, cancellationToken);
    }

    /// <summary>Limits the delay to an hour, because timers reject delays of several weeks.</summary>
    private TimeSpan? GetDelay(DateTime? until) => until - time.GetUtcNow().UtcDateTime is { } delay
        ? TimeSpan.FromTicks(Math.Clamp(delay.Ticks, 0, TimeSpan.TicksPerHour))
        : null;

    private static bool IsStale(HttpOperationException error) =>
        error.Response?.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.NotFound;
}
