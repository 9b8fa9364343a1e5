// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Comparing;
using Raft.Benchmarks.Disturbances;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Zones;

namespace Raft.Benchmarks.Parts;

/// <summary>Reports the figures that are worse than the baseline's, for the bystander, in short workloads and in three zones.</summary>
/// <param name="only">The disturbances and workloads to run, or null for all.</param>
internal sealed class ComparePart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    private const int DefaultRounds = 3;

    private int Rounds => plan.Rounds ?? DefaultRounds;

    private IEnumerable<Load> ZoneLoads => ZoneLoad.Compared.Where(one => one.IsSelected(only)).Select(static one => one.Load);

    public async Task<int> RunAsync()
    {
        var (regressions, omitted) = (new List<Regression>(), new List<string>());
        foreach (var create in DisturbanceList.Matching(only))
        {
            var (name, obstacle) = (create().Name, create().Obstacle);
            if (obstacle is not null)
            {
                omitted.Add($"Not run: {name}, because {obstacle}.");
                continue;
            }

            regressions.AddRange(await RegressionSearch.FindRegressionsAsync(Rounds, async (build, suspects) =>
            {
                var observation = await new BystanderRound(Announce(build, suspects), plan.Data, stop).ObserveAsync(create);
                if (observation.Failure is not null && build == Contender.Release)
                    omitted.Add($"The baseline itself fails in {name}, which can hide a regression: {observation.Failure}.");
                return ListCells(observation).Select(cell => cell with { Name = $"{name}: {cell.Name}" });
            }));
        }

        if (plan.Loads.Count > 0)
            regressions.AddRange(await RegressionSearch.FindRegressionsAsync(Rounds, MeasureLoadsAsync));
        if (ZoneLoads.Any())
            regressions.AddRange(await RegressionSearch.FindRegressionsAsync(Rounds, MeasureZonesAsync));

        Console.WriteLine(regressions is [] ? "Nothing is worse than in the baseline." : Markdown.Table(
            [$"worse in all {Rounds} rounds", ServerKind.Baseline, ServerKind.Raft],
            regressions.Select(static one => (string[])[one.Name, Format(one.Release), Format(one.Candidate)])));
        omitted.Distinct().ToList().ForEach(Console.WriteLine);
        return regressions is [] ? 0 : 1;

        static string Format(IEnumerable<double> rounds) => string.Join("; ", rounds.Select(static value => Figure.Format(value)));
    }

    private static IEnumerable<Cell> ListCells(BystanderResult seen) =>
    [
        Cell.OfFailures("clients that do not recover", seen.Failure is null ? 0 : 1),
        Cell.OfMedianDelay("time until the disturbing clients are served", 1000 * seen.Seconds),
        Cell.OfCost(
            "CPU time per request or task (ms)", seen.Failure is null ? seen.Work.Cpu.TotalMilliseconds / seen.Requests : double.NaN),
        .. Enum.GetValues<Phase>().SelectMany(phase => (Cell[])
        [
            Cell.OfFailures($"failed calls {phase}".ToLowerInvariant(), seen.Count(CallOutcome.Failed, phase)),
            Cell.OfFailures($"refused calls {phase}".ToLowerInvariant(), seen.Count(CallOutcome.Refused, phase)),
            Cell.OfLongestDelay($"longest call {phase}".ToLowerInvariant(), seen.LongestMs(phase)),
            .. Enum.GetValues<Activity>().Select(activity =>
                Cell.OfMedianDelay($"median {activity} {phase}".ToLowerInvariant(), seen.MedianMs(phase, activity))),
        ]),
    ];

    private static bool IsSuspect(Load load, IReadOnlyList<string>? suspects) =>
        suspects?.Any(name => name.Split(':')[0] == load.Name) ?? true;

    private ServerKind Announce(Contender build, IReadOnlyList<string>? suspects)
    {
        if (suspects is not null && build == Contender.Candidate)
            Console.Error.WriteLine($"repeating for {string.Join("; ", suspects)}");
        return plan.Servers.Single(kind => kind.Name == (build == Contender.Release ? ServerKind.Baseline : ServerKind.Raft));
    }

    private async Task<IEnumerable<Cell>> MeasureLoadsAsync(Contender build, IReadOnlyList<string>? suspects)
    {
        var (kind, results, cells) = (Announce(build, suspects), new Results(), new List<Cell>());
        await using var run = new ClusterRun(plan, kind, results, stop);
        await run.StartAsync();
        await run.PrepareAsync();
        foreach (var load in plan.Loads.Where(load => IsSuspect(load, suspects)))
        {
            await run.MeasureAsync(load with { Seconds = Load.ShortSeconds });
            cells.Add(Cell.OfFailures($"{load.Name}: failed requests", results.Failures(kind.Name, load.Name)));
            cells.Add(Cell.OfCost($"{load.Name}: CPU time per request (µs)", Read(static one => one.ServerCpuUs)));
            cells.Add(Cell.OfCost($"{load.Name}: time per request (µs)", Read(static one => 1e6 / one.PerSecond)));
            cells.Add(Cell.OfLongestDelay($"{load.Name}: 99th percentile", Read(static one => one.P99Ms)));

            double Read(Func<Measurement, double> value) => results.Of(kind.Name, load.Name, value).Median ?? double.NaN;
        }

        return cells;
    }

    private async Task<IEnumerable<Cell>> MeasureZonesAsync(Contender build, IReadOnlyList<string>? suspects)
    {
        var (kind, results, cells) = (Announce(build, suspects), new Results(), new List<Cell>());
        using var zones = new ThreeZones();
        await using var run = new ClusterRun(plan with { Keys = ZonesPart.DefaultKeys }, kind, results, stop);
        await zones.PlaceAsync(run.Cluster);
        await run.StartAsync();
        await ThreeZones.GrantLeasesAsync(run.Cluster);
        foreach (var load in ZoneLoads.Where(load => IsSuspect(load, suspects)))
        {
            await run.MeasureAsync(load);
            var median = results.Of(kind.Name, load.Name, static one => one.MedianMs).Median ?? double.NaN;
            cells.Add(Cell.OfFailures($"{load.Name}: failed requests", results.Failures(kind.Name, load.Name)));
            cells.Add(Cell.OfDelayInZones($"{load.Name}: median", median));
        }

        return cells;
    }
}
