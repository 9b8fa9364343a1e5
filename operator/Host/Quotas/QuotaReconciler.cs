// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Rbac;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects;
using Raft.Operator.Effects.Access;
using Raft.Operator.Effects.Members;
using Raft.Operator.Effects.Quotas;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Quotas;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Host.Quotas;

/// <summary>Applies the RaftQuotas of a cluster, and reports their use.</summary>
[EntityRbac(typeof(RaftQuota), Verbs = RbacVerb.List | RbacVerb.Watch)]
[GenericRbac(Groups = [RaftCluster.Group], Resources = ["raftquotas/status"], Verbs = RbacVerb.Patch)]
internal sealed class QuotaReconciler(
    IKubernetesClient kubernetes, MemberClients clients, ClusterMetrics metrics, TimeProvider time, ILogger<QuotaReconciler> logger)
{
    private readonly AccessWriter _writer = new(kubernetes);

    /// <returns>False if something has failed, so that the reconciliation should be repeated soon.</returns>
    public async Task<bool> RunAsync(ObjectKey key, RaftCluster? cluster, List<RaftQuota> quotas, CancellationToken stop)
    {
        var (plan, obstacle, failure) = (new QuotaPlan(quotas), QuotaPlan.FindObstacle(cluster), (string?)null);
        Dictionary<string, ObservedQuota> observed = [];
        await TryAsync(async () => observed = obstacle is null ? await ApplyAsync(cluster!, plan, quotas.Count > 0, stop) : []);
        obstacle ??= failure is null ? null : QuotaPlan.NotApplied(failure);
        if (failure is null)
            metrics.UpdateQuotas(key, quotas.Select(quota => (quota.Name(), plan.Find(quota, observed))));

        foreach (var quota in quotas.Where(quota => !HibernationReport.KeepsStatus(cluster, quota, quota.Status)))
        {
            var previous = KubernetesJson.Serialize(quota.Status);
            plan.Report(quota, plan.Find(quota, observed), obstacle, time.GetUtcNow().UtcDateTime);
            await TryAsync(() => _writer.WriteStatusAsync(quota, "/status", previous, quota.Status, stop));
        }

        metrics.Reconciled(failure is null ? "success" : "failure");
        if (failure is not null)
            logger.LogWarning("Failed to reconcile the quotas of {Cluster}: {Error}", key, failure);
        return failure is null;

        async Task TryAsync(Func<Task> run)
        {
            try
            {
                await run();
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                failure ??= error.Message;
            }
        }
    }

    private async Task<Dictionary<string, ObservedQuota>> ApplyAsync(
        RaftCluster cluster, QuotaPlan plan, bool hasQuotas, CancellationToken stop)
    {
        // The mark outlasts the quotas, so they are removed even if their resources are deleted while the operator is down.
        var mark = cluster.Status.HasQuotas is { } marked ? KubernetesJson.Serialize(marked) : null;
        if (hasQuotas)
            await _writer.WriteStatusAsync(cluster, "/status/hasQuotas", mark, true, stop);

        var credentials = await clients.ReadCredentialsAsync(cluster, stop);
        var (pod, names) = (await kubernetes.GetAsync<V1Pod>(cluster.Status.Leader!, cluster.Namespace(), stop), ClusterNames.Of(cluster));
        using var leader = pod is { Status.PodIP: { } address }
            ? new MemberClient(names.Host(pod.Name()), address, ClusterNames.ClientPort, TlsCredentials.Parse(credentials.Client), null)
            : throw new StepRejectedException($"the leader {cluster.Status.Leader} is not running");
        var observed = await new QuotaSession(leader, stop).ApplyAsync(plan);
        if (!hasQuotas)
            await _writer.WriteStatusAsync(cluster, "/status/hasQuotas", mark, false, stop);
        return observed;
    }
}
