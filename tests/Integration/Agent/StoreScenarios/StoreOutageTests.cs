// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Agent.Layout;
using Raft.Agent.Stores;
using Raft.Agent.Tests.Harness;
using Raft.Agent.Tests.Stores;
using Raft.AgentApi;
using Raft.ObjectStores;

namespace Raft.Agent.Tests.StoreScenarios;

/// <summary>
/// Tests how the agent handles store failures. With LONG=1, the test uses the production timeouts. The output shows the time until each
/// report, and the client latency.
/// </summary>
[Trait("Scenario", "B9")]
public sealed class StoreOutageTests(ITestOutputHelper output)
{
    private static readonly (StoreFault Fault, AgentFailureReason Reason)[] Outages =
    [
        (StoreFault.AccessDenied, AgentFailureReason.AccessDenied),
        (StoreFault.BucketMissing, AgentFailureReason.BucketMissing),
        (StoreFault.ClockSkew, AgentFailureReason.ClockSkew),
        (StoreFault.Full, AgentFailureReason.StoreFull),
        (StoreFault.Unavailable, AgentFailureReason.StoreUnreachable),
        (StoreFault.ConnectionReset, AgentFailureReason.StoreUnreachable),
        (StoreFault.Silence, AgentFailureReason.StoreUnreachable),
        (StoreFault.TruncatedUpload, AgentFailureReason.StoreUnreachable),
    ];

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(StoreKind.Swift, Traits = ["Needs", "programs"])]
    [InlineData(StoreKind.Moto, Traits = ["Needs", "extras"])]
    [InlineData(StoreKind.S3rver, Traits = ["Needs", "extras"])]
    public async Task Each_failure_is_reported_and_backups_resume_afterwards(StoreKind kind)
    {
        await using var scenario = await BackupScenario.StartAsync(ScenarioSize.Select(1, 3), kind);
        var proxy = await scenario.Bucket.StartProxyAsync();
        await using var archiver = scenario.StartArchiver();
        await archiver.WaitForStateAsync(ArchiverState.AwaitingBackup);
        await scenario.BackUpAsync("base");
        await scenario.WaitUntilArchivedAsync(archiver);

        // Only the last fault reaches the backing store, so without LONG=1 the other faults are tested only with Swift.
        foreach (var (fault, reason) in ScenarioSize.Select(kind == StoreKind.Swift ? Outages : Outages[^1..], Outages))
        {
            // Write enough data for the truncated upload to have several parts.
            if (fault == StoreFault.TruncatedUpload)
                await scenario.FillAsync(ScenarioSize.Select(6, 20));
            await RunOutageAsync(scenario, proxy, fault, reason);
        }

        // A restore from the first backup needs the log that was written during all outages.
        var position = await scenario.WaitUntilArchivedAsync(archiver);
        var restored = await scenario.RestoreAsync(scenario.Named("base", RecoveryPoint.Latest));
        Assert.InRange(restored.Revision, position.Revision, long.MaxValue);
    }

    [Fact]
    public async Task A_single_corrupt_read_of_the_chain_head_is_not_reported_as_damage()
    {
        await using var scenario = await BackupScenario.StartAsync(store: StoreKind.FakeGcs);
        var proxy = await scenario.Bucket.StartProxyAsync();
        await using (var archiver = scenario.StartArchiver())
        {
            await archiver.WaitForStateAsync(ArchiverState.AwaitingBackup);
            await scenario.BackUpAsync("base");
            await scenario.WaitUntilArchivedAsync(archiver);
        }

        // The first request lists the archive, and the second one reads the head.
        using var repository = scenario.OpenRepository();
        proxy.Inject(StoreFault.CorruptedDownload, requests: 1, skip: 1);
        var archive = await LogArchive.ReadAsync(repository, scenario.Location, TestContext.Current.CancellationToken);

        Assert.Equal(1, proxy.FaultCount);
        Assert.NotNull(Assert.Single(archive.Chains).Head);
    }

    private async Task RunOutageAsync(BackupScenario scenario, StoreFaultProxy proxy, StoreFault fault, AgentFailureReason reason)
    {
        var id = $"{fault}".ToLowerInvariant();
        var probeTask = new ProbeTask(scenario.Store, scenario.Location.Namespace);
        var isTransient = reason == AgentFailureReason.StoreUnreachable;
        var before = await MeasureLatencyAsync(scenario);

        proxy.Inject(fault);
        var backup = RunAsync(scenario, scenario.Backup(id), TestBucket.Limits with { RetryPeriod = TimeSpan.FromMinutes(2) });
        var during = MeasureLatencyAsync(scenario);
        var startedAt = Stopwatch.GetTimestamp();
        var probe = await RunAsync(scenario, probeTask, GetProbeLimits(fault)).WaitAsync(TimeSpan.FromMinutes(1));
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        output.WriteLine($"{fault}: reported after {seconds:0.0} s; median latency {before:0.0} ms before, {await during:0.0} ms during");
        Assert.Equal(reason, probe.Failure?.Reason);

        // A running backup survives a transient failure. After a permanent failure, the operator starts a new attempt.
        if (isTransient)
            proxy.Heal();
        Assert.Equal(isTransient ? null : reason, (await backup).Failure?.Reason);
        proxy.Heal();
        if (!isTransient)
            Assert.Empty(await scenario.ListAsync($"full/{id}/"));

        await scenario.BackUpAsync(id);
        await scenario.SucceedAsync(probeTask);
        await scenario.SucceedAsync(scenario.Verification(id));
    }

    private static StoreLimits GetProbeLimits(StoreFault fault) =>
        new() { RetryPeriod = TimeSpan.FromSeconds(0.3), SilenceTimeout = TimeSpan.FromSeconds(fault == StoreFault.Silence ? 0.3 : 50) };

    private static Task<AgentResult> RunAsync(BackupScenario scenario, AgentTask task, StoreLimits smallLimits) => ScenarioSize.Select(
            small: new TaskRunner(new ScenarioLogger()) { CreateStore = (settings, _, _) => scenario.Bucket.Open(settings, smallLimits) },
            full: new TaskRunner(new ScenarioLogger()))
        .RunAsync(task, TestContext.Current.CancellationToken);

    /// <summary>Returns the median latency of a write in milliseconds. Every write must succeed.</summary>
    private static async Task<double> MeasureLatencyAsync(BackupScenario scenario)
    {
        var samples = new double[ScenarioSize.Select(3, 101)];
        using var interval = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var index = 0; index < samples.Length && await interval.WaitForNextTickAsync(); index++)
        {
            var startedAt = Stopwatch.GetTimestamp();
            await scenario.PutAsync("latency");
            samples[index] = Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
        }

        return samples.Order().ElementAt(samples.Length / 2);
    }
}
