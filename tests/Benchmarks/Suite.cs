// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Faults;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks;

/// <summary>
/// Runs the servers in alternating rounds, each time with empty data directories. Background load on the machine then affects all servers
/// alike, and the medians filter out spikes.
/// </summary>
internal sealed class Suite(BenchmarkPlan plan)
{
    private readonly Results _results = new();
    private readonly DataDisk _disk = new(plan.Data);

    public async Task<Results> RunAsync(CancellationToken stop)
    {
        for (var round = 0; round < plan.Rounds; round++)
        {
            for (var position = 0; position < plan.Servers.Count; position++)
            {
                var kind = plan.Servers[(round + position) % plan.Servers.Count];
                Report($"round {round + 1} of {plan.Rounds}: {kind.Name}");
                await RunAsync(kind, stop);
            }
        }

        return _results;
    }

    private async Task RunAsync(ServerKind kind, CancellationToken stop)
    {
        await using var cluster = new MeasuredCluster(kind, plan.Data);
        cluster.StartAll();
        _results.Add(kind, Moment.StartEmpty, await cluster.WaitUntilWritableAsync());
        var (filled, stall) = await Filling.FillAsync(cluster, plan.Keys, stop);
        _results.Add(kind, Moment.Fill, filled);
        _results.Add(kind, Moment.FillStall, stall);
        Report(
            $"  {plan.Keys:N0} keys in {filled.TotalSeconds:0.0} s; longest time without an acknowledged write: "
            + $"{stall.TotalMilliseconds:0} ms");
        await RunAsync(LoadList.WarmUp, cluster, 2 * plan.WarmUp, stop);
        foreach (var load in plan.Loads)
        {
            _results.Add(kind, load, await RunAsync(load, cluster, plan.Measured, stop));
        }

        if (kind.IsDurable && plan.LeaderKills > 0)
        {
            await MeasureFailuresAsync(cluster, stop);
        }
    }

    private async Task<Measurement> RunAsync(Load load, MeasuredCluster cluster, TimeSpan measured, CancellationToken stop)
    {
        using var connections = await Connections.OpenAsync(cluster, plan.Target, stop);
        var observation = new MeasurementWindow(cluster, _disk);
        var measurement = load.Watchers > 0
            ? await new WatchFanOut(load, connections, observation, cluster.Kind).RunAsync(plan.WarmUp, WaitForEnd, stop)
            : await new LoadRun(load, plan.Keys, connections, observation).RunAsync(plan.WarmUp, WaitForEnd, stop);
        Report($"  {load.Name,-22} {measurement}");
        return measurement;

        void WaitForEnd() => stop.WaitHandle.WaitOne(measured);
    }

    private async Task MeasureFailuresAsync(MeasuredCluster cluster, CancellationToken stop)
    {
        foreach (var member in cluster.Members)
        {
            await member.Process!.KillAsync();
        }

        cluster.StartAll();
        var restart = await cluster.WaitUntilWritableAsync();
        _results.Add(cluster.Kind, Moment.RestartWithData, restart);
        Report($"  restart after kill -9 of all: {restart.TotalMilliseconds:0} ms");
        for (var kill = 0; kill < plan.LeaderKills; kill++)
        {
            var gap = await new LeaderKill(cluster).MeasureGapAsync(stop);
            _results.Add(cluster.Kind, Moment.LeaderKilled, gap);
            Report($"  gap after kill -9 of the leader: {gap.TotalMilliseconds:0} ms");
        }
    }

    private static void Report(string line) => Console.Error.WriteLine(line);
}
