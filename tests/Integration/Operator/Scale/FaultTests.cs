// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>
/// Verifies that the operator creates and upgrades clusters while its caches are stale, watches expire, the API server is unreachable and
/// the lease is lost. No step may be executed twice, and no step may be unsafe.
/// </summary>
/// <remarks>
/// <c>make scale-faults</c> sets FAULT_CLUSTERS and runs this test alone. Watch events are then delayed by 30 seconds, and the API server
/// process is killed and restarted.
/// </remarks>
[Collection(nameof(SimulatedMembers))]
public sealed class FaultTests(ApiServer server)
{
    private static readonly string? RequestedCount = Environment.GetEnvironmentVariable("FAULT_CLUSTERS");
    private static readonly bool RunsAlone = RequestedCount is not null;
    private static readonly int Count = int.Parse(RequestedCount ?? "10", CultureInfo.InvariantCulture);

    /// <summary>
    /// Number of clusters to upgrade. The number is small because each batch of five takes minutes when events are delayed.
    /// </summary>
    private static readonly int UpgradedCount = Math.Min(Count, RunsAlone ? 5 : 10);

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(RunsAlone ? 30 : 0.5);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(RunsAlone ? 60 : 8);

    /// <summary>The interval between faults. It must exceed <see cref="Delay"/>; otherwise, no watch would ever deliver an event.</summary>
    private static readonly TimeSpan FaultInterval = TimeSpan.FromSeconds(RunsAlone ? 100 : 5);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stale_caches_do_not_cause_duplicate_or_unsafe_steps()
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
        await SettledAsync("v1", Count);
        for (var number = 0; number < UpgradedCount; number++)
            await Until.TrueAsync("the upgrade is requested", Timeout, () => TryUpgradeAsync(clusters, $"db-{number}"));
        await SettledAsync("v2", UpgradedCount);

        await stopFaults.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => injecting);
        Assert.Empty(nodes.Members.Clusters.SelectMany(cluster => cluster.Violations));
        Assert.False(faults.RepeatedWrites.Any(), $"Repeated writes:\n{string.Join('\n', faults.RepeatedWrites)}");

        Task SettledAsync(string version, int count) => Until.NoProblemAsync($"{count} clusters with {version}", Timeout, async _ =>
        {
            await Task.Delay(500, Stop);
            var isSettled = count == nodes.Clusters.Count(cluster => cluster.Status?.CurrentVersion == version
                && Clusters.Condition(cluster, ConditionTypes.Available) == "True"
                && Clusters.Condition(cluster, ConditionTypes.UpToDate) == "True"
                && Clusters.Condition(cluster, ConditionTypes.Progressing) == "False");
            var activities = nodes.Clusters.Select(cluster =>
                cluster.Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.Progressing)?.Message);
            return isSettled ? null : string.Join('\n', activities);
        });
    }

    private static async Task<bool> TryUpgradeAsync(Clusters clusters, string name)
    {
        try
        {
            await clusters.PatchAsync(name, """{"spec":{"version":"v2"}}""");
            return true;
        }
        catch (Exception restarting) when (restarting is HttpRequestException or k8s.Autorest.HttpOperationException)
        {
            return false;
        }
    }

    private async Task InjectAsync(ApiFaults faults, string @namespace, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(FaultInterval, cancellationToken);
            faults.Expire(watches: 8);
            await Task.Delay(FaultInterval, cancellationToken);
            await faults.DisconnectDuringAsync(RunsAlone ? server.RestartAsync : () => Task.Delay(2000, cancellationToken));
            await Task.Delay(FaultInterval, cancellationToken);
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
