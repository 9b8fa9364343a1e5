// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Host.Options;

namespace Raft.Operator.Host.Access;

/// <summary>Runs the <see cref="AccessReconciler"/> for a cluster after each change, and every minute for renewals and drift.</summary>
/// <remarks>
/// The users and roles of a cluster depend on each other, so they are reconciled together instead of by one controller each. Their caches
/// are separate from the others, so that clusters are still repaired where these two CRDs are not installed.
/// </remarks>
internal sealed class AccessService(
    IServiceProvider services, Informer<RaftCluster> clusters, Informer<V1Secret> secrets, AccessReconciler reconciler,
    Leadership leadership, OperatorOptions options, TimeProvider time, ILogger<AccessService> logger) : BackgroundService
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset> _due = new();
    private readonly Informer<RaftUser> _users = Watch<RaftUser>(services, options, user => user.Spec.ClusterRef.Name);
    private readonly Informer<RaftRole> _roles = Watch<RaftRole>(services, options, role => role.Spec.ClusterRef.Name);

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var informer in (IInformer[])[clusters, secrets, _users, _roles])
            informer.Changed += cluster => _due[cluster] = default;
        return Task.WhenAll(_users.RunAsync(stoppingToken), _roles.RunAsync(stoppingToken), DispatchAsync(stoppingToken));
    }

    private static Informer<T> Watch<T>(IServiceProvider services, OperatorOptions options, Func<T, string?> getCluster)
        where T : IKubernetesObject<V1ObjectMeta> => ActivatorUtilities.CreateInstance<Informer<T>>(
            services, new ObjectSource<T>(services.GetRequiredService<IKubernetes>(), new ObjectScope(options.Namespace)), getCluster);

    private async Task DispatchAsync(CancellationToken stop)
    {
        // A user that is missing from an incomplete cache would be deleted.
        await Task.WhenAll(clusters.Synchronized, _users.Synchronized, _roles.Synchronized).WaitAsync(stop);
        foreach (var cluster in clusters.Cache.ListAll())
            _due[ObjectKey.Of(cluster)] = default;

        var running = new Dictionary<ObjectKey, Task>();
        using var timer = new PeriodicTimer(Tick, time);
        while (await timer.WaitForNextTickAsync(stop))
        {
            running = running.Where(one => !one.Value.IsCompleted).ToDictionary();
            foreach (var (cluster, _) in _due.Where(one => leadership.IsHeld && one.Value <= time.GetUtcNow()).OrderBy(one => one.Value))
            {
                if (running.Count < options.Parallel && !running.ContainsKey(cluster) && _due.TryRemove(cluster, out _)
                    && ReconcileAsync(cluster, stop) is { IsCompleted: false } task)
                {
                    running[cluster] = task;
                }
            }
        }
    }

    private async Task ReconcileAsync(ObjectKey key, CancellationToken stop)
    {
        var cluster = clusters.Cache.Find(key);
        var users = _users.Cache.List(key).Where(user => user.DeletionTimestamp() is null).ToList();
        var roles = _roles.Cache.List(key).Where(role => role.DeletionTimestamp() is null).ToList();
        var isUsed = users.Count + roles.Count > 0
            || cluster is { Spec.Auth.Enabled: not null } or { Spec.NetworkPolicy.Enabled: true } or { Status.Access: not null };
        if (!isUsed || cluster is { Status: null or { Phase: null } })
            return;

        var isComplete = false;
        try
        {
            await leadership.RunAsync(cluster ?? new(), ApplyAsync, stop);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            logger.LogWarning("Failed to reconcile the access to {Cluster}: {Error}", key, error.Message);
        }

        _due.TryAdd(key, time.GetUtcNow() + (isComplete ? Interval : RetryInterval));

        async Task<ReconciliationResult<RaftCluster>> ApplyAsync(RaftCluster entity, CancellationToken leading)
        {
            isComplete = await reconciler.RunAsync(cluster, users, roles, leading);
            return ReconciliationResult<RaftCluster>.Success(entity);
        }
    }
}
