// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s.Models;
using KubeOps.KubernetesClient;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Api;
using Raft.Operator.Host.Controllers;
using Raft.Operator.Host.Options;

namespace Raft.OperatorComponents.Tests;

/// <summary>Tests the limit on concurrent rolling updates across clusters.</summary>
public sealed class RolloutLimiterTests
{
    private const int Limit = 5;
    private static readonly RaftClusterStatus UpToDate = Status("True", "UpToDate");
    private static readonly RaftClusterStatus Rolling = Status("False", "Rolling");

    private readonly List<RaftCluster> _clusters =
        [.. Enumerable.Range(0, 50).Select(number => new RaftCluster { Metadata = new V1ObjectMeta { Uid = $"{number}" }, Status = UpToDate })];

    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_operator_upgrade_updates_all_clusters_but_only_a_few_at_a_time()
    {
        using var limiter = NewLimiter();
        var remaining = _clusters.ToList();
        while (remaining.Count > 0)
        {
            var permitted = await Task.WhenAll(remaining.Select(async cluster =>
                (Cluster: cluster, IsPermitted: await limiter.PermitAsync(cluster, Rolling, Stop))));
            var updating = permitted.Where(result => result.IsPermitted).Select(result => result.Cluster).ToList();
            Assert.InRange(updating.Count, 1, Limit);

            // One update completes, while the others continue.
            updating.ForEach(cluster => cluster.Status = Rolling);
            Assert.True(await limiter.PermitAsync(updating[0], UpToDate, Stop));
            updating[0].Status = UpToDate;
            remaining.Remove(updating[0]);
            _time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Fact]
    public async Task The_limit_includes_rollouts_started_by_another_replica()
    {
        foreach (var cluster in _clusters.Take(Limit))
            cluster.Status = Rolling;

        using var limiter = NewLimiter();
        Assert.False(await limiter.PermitAsync(_clusters[^1], Rolling, Stop));
        Assert.True(await limiter.PermitAsync(_clusters[0], Rolling, Stop));
    }

    /// <summary>If the status update fails, the next reconciliation reads the old status and requests a permit again.</summary>
    [Fact]
    public async Task A_rollout_keeps_its_permit_before_its_status_is_updated()
    {
        using var limiter = NewLimiter();
        foreach (var cluster in _clusters)
            await limiter.PermitAsync(cluster, Rolling, Stop);

        Assert.True(await limiter.PermitAsync(_clusters[0], Rolling, Stop));
        Assert.False(await limiter.PermitAsync(_clusters[^1], Rolling, Stop));
    }

    [Fact]
    public async Task The_limit_includes_a_rollout_whose_status_is_written_during_the_list_request()
    {
        Action? duringList = null;
        using var limiter = NewLimiter(() => duringList?.Invoke());
        foreach (var cluster in _clusters.Take(Limit))
            await limiter.PermitAsync(cluster, Rolling, Stop);

        duringList = () => limiter.Forget(_clusters[0]);

        Assert.False(await limiter.PermitAsync(_clusters[^1], Rolling, Stop));
    }

    private static RaftClusterStatus Status(string status, string reason) => new()
    {
        Conditions = [new ClusterCondition { Type = ConditionTypes.UpToDate, Status = status, Reason = reason }],
    };

    private RolloutLimiter NewLimiter(Action? duringList = null)
    {
        var client = DispatchProxy.Create<IKubernetesClient, ClusterList>();
        ((ClusterList)client).Clusters = _clusters;
        ((ClusterList)client).DuringList = duringList;
        return new RolloutLimiter(client, new OperatorOptions { MaxRollingClusters = Limit }, _time);
    }

    /// <summary>A client that only lists the clusters.</summary>
    public class ClusterList : DispatchProxy
    {
        public IList<RaftCluster> Clusters { get; set; } = null!;

        public Action? DuringList { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Assert.Equal(nameof(IKubernetesClient.ListAsync), targetMethod?.Name);
            DuringList?.Invoke();
            return Task.FromResult(Clusters);
        }
    }
}
