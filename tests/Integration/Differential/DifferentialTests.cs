// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Scenarios;
using Raft.Differential.Tests.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.DowngradeRequest.Types;

namespace Raft.Differential.Tests;

/// <summary>Compares this server with etcd. Both must return the same results, except for known differences.</summary>
public sealed class DifferentialTests
{
    private const int SequencesUntilDetected = 60;

    private static readonly int Sequences = RandomCases.ScaleSlow(400);

    [Fact]
    public async Task Returns_the_same_results_as_etcd_for_random_requests()
    {
        var run = new DifferentialRun();
        var report = await run.RunAsync(firstSeed: 1, Sequences);
        Assert.True(report is null, report);
        Assert.Equal(Sequences, run.Sequences);
    }

    [Fact]
    public async Task Enables_and_cancels_downgrades_like_etcd()
    {
        await using var pair = await ServerPair.StartAsync();
        var enabling = new DowngradeRequest { Action = DowngradeAction.Enable, Version = $"{MaintenanceRequests.Previous}.7" };
        var canceling = new DowngradeRequest { Action = DowngradeAction.Cancel };
        var difference = await pair.RunAsync(
        [
            new CallStep(enabling),
            new CallStep(enabling),
            new CallStep(new DowngradeRequest { Version = MaintenanceRequests.Previous }),
            new CallStep(new DowngradeRequest { Version = "3.3.0" }),
            new CallStep(new DowngradeRequest { Version = "x" }),
            new CallStep(new StatusRequest()),
            new CallStep(new PutRequest { Key = KvRequests.Bytes("a") }),
            new CallStep(canceling),
            new CallStep(canceling),
        ]);
        Assert.True(difference is null, difference?.ToString());
        // etcd 3.5 executes both requests, but does not respond.
        Assert.Equal(EtcdRelease.IsAtLeast(3, 6) ? 0 : 2, pair.KnownDifferences.GetValueOrDefault("Downgrades"));
    }

    /// <summary>Verifies that the comparison can actually detect a difference.</summary>
    [Fact]
    public async Task Detects_a_server_with_a_different_limit()
    {
        var run = new DifferentialRun { StartRaft = () => TestServers.StartRaftAsync("--max-txn-ops=125"), Shrinks = false };
        Assert.NotNull(await run.RunAsync(firstSeed: 1, SequencesUntilDetected));
    }

    public static TheoryData<string> Scenarios => [.. ComparisonScenario.All.Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public async Task Behaves_like_etcd_in_each_scenario(string subject)
    {
        var report = new ScenarioReport();
        await ComparisonScenario.All.Single(scenario => scenario.Name == subject).RunAsync(report);
        Assert.True(report.Problems.Count == 0, string.Join('\n', report.Problems));
    }

    [Fact]
    public void Every_known_difference_is_documented()
    {
        var page = File.ReadAllText(
            Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs"), "compatibility.md", SearchOption.AllDirectories).Single());
        foreach (var name in KnownDifference.All.Select(difference => difference.Name).Concat(KnownDifference.InScenarios))
            Assert.Contains($"**{name}", page, StringComparison.Ordinal);
    }
}
