// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning.Quotas;

namespace Raft.Operator.Host.Quotas;

/// <summary>Runs the <see cref="QuotaReconciler"/> for a cluster after each change, and periodically to refresh the use.</summary>
/// <remarks>It has its own cache and loops, so that everything else works where this CRD is not installed.</remarks>
internal sealed class QuotaService(
    IServiceProvider services, Informer<RaftCluster> clusters, QuotaReconciler reconciler, ClusterMetrics metrics, Leadership leadership,
    OperatorOptions options, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Informer<RaftQuota> _quotas = ActivatorUtilities.CreateInstance<Informer<RaftQuota>>(
        services, new ObjectSource<RaftQuota>(services.GetRequiredService<IKubernetes>(), new ObjectScope(options.Namespace)),
        (Func<RaftQuota, string?>)(quota => quota.Spec.ClusterRef.Name));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var watching = _quotas.RunAsync(stoppingToken);

        // A quota that is missing from an incomplete cache would be removed.
        await Task.WhenAll(clusters.Synchronized, _quotas.Synchronized).WaitAsync(stoppingToken);
        using var loops = new KeyedLoops<QuotaLoop>(ReconcileAsync, options.Parallel, time, stoppingToken);
        _quotas.Changed += loops.Trigger;
        clusters.Changed += loops.Trigger;
        var referenced = _quotas.Cache.ListAll().Select(quota => new ObjectKey(quota.Namespace(), quota.Spec.ClusterRef.Name));
        var marked = clusters.Cache.ListAll().Where(cluster => cluster.Status?.HasQuotas == true).Select(cluster => ObjectKey.Of(cluster));
        foreach (var cluster in marked.Union(referenced))
            loops.Trigger(cluster);
        await watching;
    }

    /// <summary>Returns the delay until the next reconciliation, or null if only a change calls for one.</summary>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, QuotaLoop loop, CancellationToken stop)
    {
        await leadership.WaitUntilHeldAsync().WaitAsync(stop);
        var (cluster, quotas) = (clusters.Cache.Find(key), _quotas.Cache.List(key).Where(one => one.DeletionTimestamp() is null).ToList());
        if (quotas is [] && cluster?.Status?.HasQuotas != true)
        {
            metrics.UpdateQuotas(key, []);
            return null;
        }

        // The use of a busy prefix always differs, so reacting to the resulting status would never end.
        var inputs = string.Join(',', quotas.Select(quota => $"{quota.Uid()}/{quota.Generation()}").Order(StringComparer.Ordinal))
            + $" {cluster?.Status?.ClusterId} {cluster?.Status?.Leader} {QuotaPlan.FindObstacle(cluster)}";
        if (inputs == loop.Inputs && loop.DueAt - time.GetUtcNow() is { Ticks: > 0 } remaining && remaining <= loop.Delay)
            return remaining;

        var isComplete = false;
        await leadership.RunAsync(cluster ?? new(), ApplyAsync, stop);
        loop.Failures = isComplete ? 0 : loop.Failures + 1;
        loop.Delay = isComplete ? Interval : RetryBackoff.DelayAfter(loop.Failures);
        (loop.Inputs, loop.DueAt) = (inputs, time.GetUtcNow() + loop.Delay);
        return loop.Delay;

        async Task<ReconciliationResult<RaftCluster>> ApplyAsync(RaftCluster entity, CancellationToken leading)
        {
            isComplete = await reconciler.RunAsync(key, cluster, quotas, leading);
            return ReconciliationResult<RaftCluster>.Success(entity);
        }
    }

    private sealed class QuotaLoop
    {
        public string? Inputs { get; set; }

        public TimeSpan Delay { get; set; }

        public DateTimeOffset DueAt { get; set; }

        public int Failures { get; set; }
    }
}
