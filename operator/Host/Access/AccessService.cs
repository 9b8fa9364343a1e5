// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Api;
using Raft.Operator.Effects.Access;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning.Access;

namespace Raft.Operator.Host.Access;

/// <summary>Runs the <see cref="AccessReconciler"/> for a cluster after each change, and every minute for renewals and drift.</summary>
/// <remarks>
/// The users and roles of a cluster depend on each other, so they are reconciled together instead of by one controller each. Their caches
/// are separate from the others, so that clusters are still repaired where these two CRDs are not installed.
/// </remarks>
internal sealed class AccessService(
    IServiceProvider services, Informer<RaftCluster> clusters, Informer<V1Secret> secrets, AccessReconciler reconciler,
    Leadership leadership, OperatorOptions options, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Informer<RaftUser> _users = Watch<RaftUser>(services, options, user => user.Spec.ClusterRef.Name);
    private readonly Informer<RaftRole> _roles = Watch<RaftRole>(services, options, role => role.Spec.ClusterRef.Name);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var watching = Task.WhenAll(_users.RunAsync(stoppingToken), _roles.RunAsync(stoppingToken));

        // A user that is missing from an incomplete cache would be deleted.
        await Task.WhenAll(clusters.Synchronized, _users.Synchronized, _roles.Synchronized).WaitAsync(stoppingToken);
        using var loops = new KeyedLoops<LoopState>(ReconcileAsync, options.Parallel, time, stoppingToken);
        foreach (var informer in (IInformer[])[clusters, secrets, _users, _roles])
            informer.Changed += loops.Trigger;
        var referenced = _users.Cache.ListAll().Select(user => new ObjectKey(user.Namespace(), user.Spec.ClusterRef.Name))
            .Concat(_roles.Cache.ListAll().Select(role => new ObjectKey(role.Namespace(), role.Spec.ClusterRef.Name)));
        foreach (var cluster in clusters.Cache.ListAll().Select(cluster => ObjectKey.Of(cluster)).Union(referenced))
            loops.Trigger(cluster);
        await watching;
    }

    private static Informer<T> Watch<T>(IServiceProvider services, OperatorOptions options, Func<T, string?> getCluster)
        where T : IKubernetesObject<V1ObjectMeta> => ActivatorUtilities.CreateInstance<Informer<T>>(
            services, new ObjectSource<T>(services.GetRequiredService<IKubernetes>(), new ObjectScope(options.Namespace)), getCluster);

    /// <summary>Returns the delay until the next reconciliation, or null if only a change calls for one.</summary>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, LoopState state, CancellationToken stop)
    {
        await leadership.WaitUntilHeldAsync().WaitAsync(stop);
        var scope = new AccessScope(
            clusters.Cache.Find(key),
            [.. _users.Cache.List(key).Where(user => user.DeletionTimestamp() is null)],
            [.. _roles.Cache.List(key).Where(role => role.DeletionTimestamp() is null)]);
        if (!scope.HasWork)
            return null;

        var isComplete = false;
        await leadership.RunAsync(scope.Cluster ?? new(), ApplyAsync, stop);
        state.Failures = isComplete ? 0 : state.Failures + 1;
        return isComplete ? Interval : RetryBackoff.DelayAfter(state.Failures);

        async Task<ReconciliationResult<RaftCluster>> ApplyAsync(RaftCluster entity, CancellationToken leading)
        {
            isComplete = await reconciler.RunAsync(key, scope, state.Passwords, leading);
            return ReconciliationResult<RaftCluster>.Success(entity);
        }
    }

    private sealed class LoopState
    {
        public ConfirmedPasswords Passwords { get; } = new();

        public int Failures { get; set; }
    }
}
