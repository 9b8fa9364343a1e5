// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>
/// The operator creates and updates clusters while its caches are stale, watches expire, the API server restarts and the lease is lost. No
/// step may be executed twice, and no step may be unsafe. FAULT_DELAY sets the cache lag in seconds.
/// </summary>
[Collection(nameof(SimulatedMembers))]
public sealed class FaultTests(ApiServer server)
{
    private const int Count = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(double.Parse(
        Environment.GetEnvironmentVariable("FAULT_DELAY") ?? "0.5", CultureInfo.InvariantCulture));

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stale_caches_cause_no_duplicate_or_unsafe_steps()
    {
        var @namespace = await server.NewNamespaceAsync();
        await server.PermitLeasesAsync(@namespace);
        await using var nodes = await SimulatedNodes.StartAsync(server, @namespace);
        using var faults = new ApiFaults { WatchDelay = Delay };
        await using var running = await RunningOperator.StartAsync(
            server, @namespace, $"faults-{@namespace}", leaseNamespace: @namespace, leaderElection: true, faults);
        using var stopFaults = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var injecting = InjectAsync(faults, @namespace, stopFaults.Token);

        var clusters = new Clusters(server, @namespace);
        for (var number = 0; number < Count; number++)
            await clusters.CreateAsync($"db-{number}");
        await SettledAsync("v1");
        for (var number = 0; number < Count; number++)
            await clusters.PatchAsync($"db-{number}", """{"spec":{"version":"v2"}}""");
        await SettledAsync("v2");

        await stopFaults.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => injecting);
        Assert.Empty(nodes.Members.Clusters.SelectMany(cluster => cluster.Violations));
        Assert.Empty(faults.RepeatedWrites);

        Task SettledAsync(string version) => Until.TrueAsync($"all clusters run {version}", Timeout, async () =>
        {
            await Task.Delay(500, Stop);
            var all = await Task.WhenAll(Enumerable.Range(0, Count).Select(number => clusters.GetAsync($"db-{number}")));
            return all.All(cluster => cluster.Status?.CurrentVersion == version
                && Clusters.Condition(cluster, ConditionTypes.Available) == "True"
                && Clusters.Condition(cluster, ConditionTypes.UpToDate) == "True"
                && Clusters.Condition(cluster, ConditionTypes.Progressing) == "False");
        });
    }

    private async Task InjectAsync(ApiFaults faults, string @namespace, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            faults.Expire(watches: 8);
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            await faults.RestartAsync(TimeSpan.FromSeconds(2), cancellationToken);
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            await StealLeaseAsync(@namespace, cancellationToken);
        }
    }

    /// <summary>Assigns the lease to another holder until the operator stops leading, and then releases it.</summary>
    private async Task StealLeaseAsync(string @namespace, CancellationToken cancellationToken)
    {
        await SetHolderAsync("thief", 15);
        await Task.Delay(TimeSpan.FromSeconds(12), cancellationToken);
        await SetHolderAsync(string.Empty, 1);

        async Task SetHolderAsync(string holder, int seconds)
        {
            var now = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.ffffffZ", CultureInfo.InvariantCulture);
            var patch = $$$"""{"spec":{"holderIdentity":"{{{holder}}}","leaseDurationSeconds":{{{seconds}}},"renewTime":"{{{now}}}"}}""";
            await server.Admin.CoordinationV1.PatchNamespacedLeaseAsync(
                new V1Patch(patch, V1Patch.PatchType.MergePatch), OperatorHost.Name, @namespace, cancellationToken: cancellationToken);
        }
    }
}
