// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Faults;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares the servers in three stages: the workloads that have a target, the other workloads, and failures.</summary>
internal sealed class WorkloadsPart(BenchmarkPlan plan, CancellationToken stop)
{
    private readonly Results _results = new();

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
            await MeasureLoadsAsync(kind, [.. plan.Loads.Where(load => HasTarget(kind, load))]);

        // Skip the remaining stages for the newer etcd, to limit the total duration.
        foreach (var kind in plan.Alternate(defaultRounds: 1).Where(static kind => kind.Name != ServerKind.NewerEtcd))
        {
            var others = plan.Loads.Where(load => !HasTarget(kind, load));
            await MeasureLoadsAsync(kind, [.. others.Select(static load => load with { Seconds = Load.ShortSeconds })]);
            if (kind.IsDurable && plan.LeaderKills > 0)
                await MeasureFailuresAsync(kind);
        }

        var tables = new WorkloadTables(plan, _results);
        return new(new WorkloadTargets(_results).Evaluate(), tables.Write(), _results.HasFailures) { Details = tables.WriteDetails() };
    }

    private static bool HasTarget(ServerKind kind, Load load) => kind.IsDurable ? load.HasTarget : load.Name == LoadList.CeilingLoad;

    private async Task MeasureLoadsAsync(ServerKind kind, List<Load> loads)
    {
        if (loads.Count == 0)
            return;

        await using var run = new ClusterRun(plan, kind, _results, stop);
        await run.StartAsync();
        await run.PrepareAsync();
        foreach (var load in loads)
            await run.MeasureAsync(load);
    }

    private async Task MeasureFailuresAsync(ServerKind kind)
    {
        await using var run = new ClusterRun(plan, kind, _results, stop);
        await run.StartAsync();
        await run.KillAndRestartAsync();
        for (var kill = 0; kill < plan.LeaderKills; kill++)
            run.Record(Moment.LeaderKilled, await new LeaderKill(run.Cluster).MeasureGapAsync(stop));
    }
}
