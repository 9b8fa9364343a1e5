// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Planning.Quotas;

namespace Raft.Operator.Host.Quotas;

/// <summary>Runs the <see cref="QuotaReconciler"/> for a cluster after each change, and periodically to refresh the use.</summary>
internal sealed class QuotaService(IServiceProvider services, QuotaReconciler reconciler, ClusterMetrics metrics)
    : ClusterLoopService<object>(services, TimeSpan.FromSeconds(30))
{
    private readonly Informer<RaftQuota> _quotas = Watch<RaftQuota>(services, quota => quota.Spec.ClusterRef.Name);

    protected override IInformer[] Informers => [_quotas];

    protected override ClusterWork? FindWork(ObjectKey key, RaftCluster? cluster, object state)
    {
        var quotas = ListLive(_quotas, key);
        if (quotas is [] && cluster?.Status?.HasQuotas != true)
        {
            metrics.UpdateQuotas(key, []);
            return null;
        }

        // The use of a busy prefix always differs, so reacting to the resulting status would never end.
        var inputs = string.Join(',', quotas.Select(quota => $"{quota.Uid()}/{quota.Generation()}").Order(StringComparer.Ordinal))
            + $" {cluster?.Status?.ClusterId} {cluster?.Status?.Leader} {QuotaPlan.FindObstacle(cluster)}";
        return new(stop => reconciler.RunAsync(key, cluster, quotas, stop), inputs);
    }
}
