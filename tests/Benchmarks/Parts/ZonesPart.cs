// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Zones;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares the delays of requests in <see cref="ThreeZones"/> with each other, and with their physical limits.</summary>
/// <param name="only">The workloads to run, or null for all.</param>
internal sealed class ZonesPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    public const int DefaultKeys = 10_000;

    /// <summary>The delays may exceed the setting by this share, because threads must wake up and the real disk syncs too.</summary>
    private const double Excess = 0.25;

    /// <summary>The workloads that the manual shows.</summary>
    private static readonly string[] SummaryNames = ["zones-get-", "zones-renew-1-", "zones-put-"];

    private readonly List<ZoneLoad> _loads = [.. ZoneLoad.All.Where(load => load.IsSelected(only))];
    private readonly Results _results = new();
    private readonly List<(string Server, double Ms)> _roundTrips = [];
    private readonly List<(string Server, double Ms)> _syncs = [];

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
            await MeasureAsync(kind);

        var details = $"""
            {FormatDelays(_loads)}

            {FormatSetting()}

            Each cell of the first table is the median delay in milliseconds. The lead is etcd's delay divided by this server's.
            The store has {plan.Keys:N0} keys with values of {KeySpace.ValueBytes} bytes, and each workload runs for {Seconds} s per round.
            """;
        var summary = FormatDelays(_loads.Where(static load => load.IsSelected(SummaryNames)));
        return new([.. CheckGets(), .. plan.Servers.SelectMany(CheckSetting)], summary, _results.HasFailures) { Details = details };
    }

    private double Seconds => plan.Seconds ?? Load.ShortSeconds;

    private static Series Of(List<(string Server, double Ms)> samples, ServerKind kind) =>
        new(samples.Where(sample => sample.Server == kind.Name).Select(static sample => sample.Ms));

    private static string Count(int number, string noun) => number == 1 ? $"1 {noun}" : $"{number} {noun}s";

    private Series MedianMs(string server, string load) => _results.Of(server, load, static one => one.MedianMs);

    private async Task MeasureAsync(ServerKind kind)
    {
        using var zones = new ThreeZones();
        await using var run = new ClusterRun(plan, kind, _results, stop);
        await zones.PlaceAsync(run.Cluster);
        await run.StartAsync();
        await ThreeZones.GrantLeasesAsync(run.Cluster);
        foreach (var load in _loads)
            _roundTrips.Add((kind.Name, await RoundTripProbe.MeasureDuringAsync(run.MeasureAsync(load.Load), ThreeZones.RoundTrip)));
        _syncs.Add((kind.Name, await ThreeZones.ReadSyncMsAsync(run.Cluster)));
    }

    private string FormatDelays(IEnumerable<ZoneLoad> loads) => Markdown.Table(
        ["request", "clients", "through", "physical limit", .. plan.Servers.Select(static kind => kind.Name), "lead"],
        from one in loads
        let load = one.Load
        let steps = Count(one.RoundTrips, "round trip") + (one.Syncs > 0 ? $", {Count(one.Syncs, "sync")}" : "")
        select (string[])
        [
            load.Title, $"{load.Clients}", $"{load.Target}".ToLowerInvariant(), $"{steps}: {one.LimitMs}",
            .. plan.Servers.Select(kind => MedianMs(kind.Name, load.Name).FormatMedian()),
            MedianMs(ServerKind.Raft, load.Name).FormatLeadOver(MedianMs(ServerKind.Etcd, load.Name), isHigherBetter: false),
        ]);

    private string FormatSetting() => Markdown.Table(
        ["measured setting (ms)", .. plan.Servers.Select(static kind => kind.Name)],
        [
            ["round trip through a relay, in each workload", .. plan.Servers.Select(kind => Of(_roundTrips, kind).FormatSpread())],
            ["mean sync of the log, by the members' metrics", .. plan.Servers.Select(kind => Of(_syncs, kind).FormatSpread())],
        ]);

    private IEnumerable<TargetRow> CheckGets() =>
    [
        TargetRow.AtMost(0.6, "get through a follower, one client: delay / etcd's", ShareOfEtcd("zones-get-1-followers")),
        TargetRow.AtMost(0.7, "get through all members, 32 clients: delay / etcd's", ShareOfEtcd("zones-get-32-all")),
    ];

    private Series ShareOfEtcd(string load) => MedianMs(ServerKind.Raft, load).RelativeTo(MedianMs(ServerKind.Etcd, load));

    private IEnumerable<TargetRow> CheckSetting(ServerKind kind) =>
    [
        Check($"{kind.Name}: round trip in the worst workload (ms)", Of(_roundTrips, kind).Highest, ThreeZones.RoundTrip),
        Check($"{kind.Name}: sync (ms)", Of(_syncs, kind), ThreeZones.Sync),
    ];

    private static TargetRow Check(string title, Series measured, TimeSpan setting)
    {
        var least = setting.TotalMilliseconds;
        var most = least * (1 + Excess);
        return new(title, $"{least} to {most}", measured, measured.Median >= least && measured.Median <= most);
    }
}
