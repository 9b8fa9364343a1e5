// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>Takes away the one signal on which an upgrade depends. Without a recovery, it would wait for the resync, or for ever.</summary>
[Collection(nameof(SimulatedMembers))]
public sealed class ProgressTests(ApiServer server)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    /// <summary>Both variants of KubeOps drop a queue entry if they cannot find its resource.</summary>
    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_upgrade_continues_after_a_lost_queue_entry()
    {
        var (hasDeletedPod, lastLoss) = (false, DateTime.MaxValue);
        using var interceptor = new RequestInterceptor(request =>
        {
            hasDeletedPod |= request.StartsWith("DELETE", StringComparison.Ordinal) && request.Contains("/pods/");
            if (!hasDeletedPod || !request.EndsWith("/raftclusters/db", StringComparison.Ordinal) || !request.StartsWith('G'))
                return null;

            // The loss lasts until the new pod causes no more events.
            if (DateTime.UtcNow.AddSeconds(-10) > lastLoss)
                return null;
            lastLoss = DateTime.UtcNow;
            return (HttpStatusCode.NotFound, """{"kind": "Status", "code": 404, "reason": "NotFound"}""");
        });

        await UpgradeAsync(interceptor, "lost_entry", () => { });
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_upgrade_continues_after_a_missed_pod_event()
    {
        using var faults = new ApiFaults();

        await UpgradeAsync(faults, "missed_event", () => faults.DropsEvent = line =>
            line.Contains("\"kind\":\"Pod\"") && line.Contains("\"name\":\"db-2\"") && line.Contains("\"status\":\"True\"")
            && !line.Contains("deletionTimestamp"));
    }

    private async Task UpgradeAsync(DelegatingHandler handler, string cause, Action startFault)
    {
        var @namespace = await server.NewNamespaceAsync();
        var clusters = new Clusters(server, @namespace);
        await using var nodes = await SimulatedNodes.StartAsync(server, @namespace);
        await using var running = await RunningOperator.StartAsync(server, @namespace, handlers: handler);
        await clusters.CreateAsync("db");
        await WaitAsync("v1", 3 * Limit);
        Assert.DoesNotContain(await running.ScrapeAsync(), IsRecovery);

        startFault();
        await clusters.PatchAsync("db", """{"spec":{"version":"v2"}}""");
        await Until.TrueAsync("the operator notices the fault", Limit, async () => (await running.ScrapeAsync()).Any(IsRecovery));
        await WaitAsync("v2", Limit);

        Assert.Contains(cause, Assert.Single(await running.ScrapeAsync(), IsRecovery));
        Assert.Empty(nodes.Members.Clusters.SelectMany(cluster => cluster.Violations));

        Task WaitAsync(string version, TimeSpan timeout) => Until.TrueAsync($"the cluster is ready with {version}", timeout, async () =>
            await clusters.GetAsync("db") is var cluster && cluster.Status.CurrentVersion == version
            && Clusters.Condition(cluster, ConditionTypes.Ready) == "True");

        static bool IsRecovery(string series) => series.StartsWith("raft_operator_recoveries_total", StringComparison.Ordinal);
    }
}
