// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Runs measurements on a new cluster, records their results and prints the progress.</summary>
internal sealed class ClusterRun(BenchmarkPlan plan, ServerKind kind, Results results, CancellationToken stop) : IAsyncDisposable
{
    public MeasuredCluster Cluster { get; } = new(kind, plan.Data);

    /// <summary>Starts the members and writes all keys.</summary>
    public async Task StartAsync()
    {
        Record(Moment.StartEmpty, await Cluster.StartAsync());
        var (filled, stall) = await Filling.FillAsync(Cluster, plan.Keys, stop);
        Record(Moment.Fill, filled);
        Record(Moment.FillStall, stall);
        // A serializable read would miss keys on a follower that has not applied them yet.
        await Cluster.WaitUntilAllCaughtUpAsync();
    }

    public async Task KillAndRestartAsync()
    {
        await Task.WhenAll(Cluster.Members.Select(static member => member.Process!.KillAsync()));
        Record(Moment.RestartWithData, await Cluster.StartAsync());
    }

    /// <summary>Sends a fixed number of requests, so that all servers have done the same work when their memory is compared.</summary>
    public Task PrepareAsync() => MeasureAsync(LoadList.Preparation, (connections, window) =>
    {
        // The no-op server is JIT-compiled and needs several seconds to reach its full speed.
        var requests = LoadList.PreparationRequests * (kind.IsDurable ? 1 : 15);
        return new LoadRun(LoadList.Preparation, plan.Keys, connections, window).RunAsync(requests, stop);
    });

    /// <summary>Runs a workload for its duration, after a warm-up.</summary>
    public Task<Measurement> MeasureAsync(Load load)
    {
        var seconds = plan.Seconds ?? load.Seconds;
        var warmUp = TimeSpan.FromSeconds(Math.Min(1, seconds / 4));
        return MeasureAsync(load, (connections, window) => load.Watchers > 0
            ? new WatchFanOut(load, connections, window, kind).RunAsync(warmUp, WaitForEnd, stop)
            : new LoadRun(load, plan.Keys, connections, window).RunAsync(warmUp, WaitForEnd, stop));

        void WaitForEnd() => stop.WaitHandle.WaitOne(TimeSpan.FromSeconds(seconds));
    }

    public void Record(Moment moment, TimeSpan time)
    {
        results.Add(kind.Name, moment, time);
        Print($"{moment}", $"{time.TotalMilliseconds,9:N0} ms");
    }

    public void Print(string name, string result) => Console.Error.WriteLine($"{kind.Name,-10} {name,-22} {result}");

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private async Task<Measurement> MeasureAsync(Load load, Func<Connections, MeasurementWindow, Task<Measurement>> run)
    {
        using var connections = await Connections.OpenAsync(Cluster, load.Target ?? plan.Target, stop);
        var measurement = await run(connections, new MeasurementWindow(Cluster, new DataDisk(plan.Data)));
        results.Add(kind.Name, load.Name, measurement);
        Print(load.Name, $"{measurement}");
        return measurement;
    }
}
