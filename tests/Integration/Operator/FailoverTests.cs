// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using Microsoft.Extensions.DependencyInjection;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>
/// Tests how quickly another operator replica takes over. The tests count retry periods instead of measuring time, so that a busy machine
/// cannot make them fail.
/// </summary>
public sealed class FailoverTests(ApiServer server)
{
    private int _leaseReads;
    private int _readsBeforeAcquiring;

    [Fact]
    public async Task Another_replica_takes_over_without_waiting_for_lease_expiry_after_a_graceful_shutdown()
    {
        var @namespace = await server.NewNamespaceAsync();
        await using var first = await RunningOperator.StartAsync(server, @namespace, "first", leaderElection: true);
        await Until.TrueAsync("the first replica leads", () => IsLeader(first));
        await using var second = await RunningOperator.StartAsync(
            server, @namespace, "second", leaderElection: true, handlers: CountLeaseReads());
        await Until.TrueAsync("the second replica reads the lease", () => Volatile.Read(ref _leaseReads) > 0);
        Assert.False(IsLeader(second));

        await first.StopAsync();
        var readsBeforeRelease = Volatile.Read(ref _leaseReads);

        await WaitForReconciliationAsync(@namespace);
        // Allow one read to find the released lease, plus one retry. Waiting for the lease to expire would take at least five reads.
        Assert.InRange(_readsBeforeAcquiring - readsBeforeRelease, 0, 2);
    }

    [Fact]
    public async Task Another_replica_takes_over_within_twenty_seconds_after_a_crash()
    {
        var @namespace = await server.NewNamespaceAsync();
        await server.PermitLeasesAsync(@namespace);
        var now = DateTime.UtcNow;
        var abandoned = new V1Lease
        {
            Metadata = new() { Name = OperatorHost.Name },
            Spec = new() { HolderIdentity = "crashed", LeaseDurationSeconds = 15, AcquireTime = now, RenewTime = now },
        };
        await server.Admin.CoordinationV1.CreateNamespacedLeaseAsync(
            abandoned, @namespace, cancellationToken: TestContext.Current.CancellationToken);
        var waited = Stopwatch.StartNew();
        await using var successor = await RunningOperator.StartAsync(
            server, @namespace, leaseNamespace: @namespace, leaderElection: true, handlers: CountLeaseReads());

        await WaitForReconciliationAsync(@namespace);

        Assert.True(waited.Elapsed > Settings(successor).LeaderElectionRenewDeadline, "the previous leader could still have been active");
        Assert.InRange(_readsBeforeAcquiring * Settings(successor).LeaderElectionRetryPeriod.TotalSeconds, 1, 20);
    }

    private static bool IsLeader(RunningOperator replica) => replica.Services.GetRequiredService<Leadership>().IsHeld;

    private static OperatorSettings Settings(RunningOperator replica) => replica.Services.GetRequiredService<OperatorSettings>();

    private RequestInterceptor CountLeaseReads() => new(request =>
    {
        if (Regex.IsMatch(request, "GET .*/leases/"))
            Interlocked.Increment(ref _leaseReads);
        if (Regex.IsMatch(request, "PUT .*/leases/"))
            Interlocked.CompareExchange(ref _readsBeforeAcquiring, _leaseReads, 0);
        return null;
    });

    private async Task WaitForReconciliationAsync(string @namespace)
    {
        var clusters = new Clusters(server, @namespace);
        await clusters.CreateAsync("db", spec => spec.Paused = true);
        await Until.NoProblemAsync("a reconciliation", TimeSpan.FromMinutes(2), async _ =>
            await clusters.GetAsync("db") is { Status.ObservedGeneration: 1 } ? null : "the cluster has no status");
    }
}
