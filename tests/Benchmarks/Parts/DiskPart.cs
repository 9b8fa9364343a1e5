// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures whether the disk usage levels off during the mixed workload.</summary>
internal sealed class DiskPart(BenchmarkPlan plan, CancellationToken stop)
{
    public const int DefaultKeys = 10_000;

    private const int Periods = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly TimeSpan _duration = TimeSpan.FromSeconds(plan.Seconds ?? 1800);

    private TimeSpan Interval => TimeSpan.FromSeconds(Math.Max(2, _duration.TotalSeconds / 30));

    public async Task<PartReport> RunAsync()
    {
        var rows = new List<string[]>();
        foreach (var kind in plan.Servers)
            rows.Add(await MeasureAsync(kind));

        var periods = Enumerable.Range(1, Periods).Select(period => $"to {_duration.TotalMinutes * period / Periods:0.#} min");
        var text = $"""
            {Markdown.Table(["server", "writes", "KiB to disk per write and member", .. periods], rows)}

            The mixed workload runs with {plan.Keys:N0} objects and an interval of {Interval.TotalSeconds} s. Each client waits for
            {Pause.TotalMilliseconds} ms after a write. The table shows the largest data directory of each period in MiB, including the log.
            """;
        return new([], text, HasFailures: false) { Method = KubernetesLoad.Description };
    }

    private async Task<string[]> MeasureAsync(ServerKind kind)
    {
        await using var cluster = new MeasuredCluster(kind, plan.Data);
        await cluster.StartAsync();
        using var client = new StoreClient(await cluster.GetLeaderAsync(), stop);
        var load = new KubernetesLoad(client, plan.Keys, Interval, stop);
        await load.PrepareAsync();

        var disk = new DataDisk(plan.Data);
        var writtenBefore = disk.WrittenBytes;
        var (running, started, sizes) = (load.RunAsync(_duration, Pause), TimeProvider.System.GetTimestamp(), new long[Periods]);
        while (await Task.WhenAny(running, Task.Delay(1000, CancellationToken.None)) != running)
        {
            var period = Math.Min(Periods - 1, (int)(TimeProvider.System.GetElapsedTime(started) / _duration * Periods));
            sizes[period] = Math.Max(sizes[period], cluster.DirectoryBytes);
        }

        var writes = await running;
        var perWrite = (disk.WrittenBytes - writtenBefore) / 1024.0 / writes / cluster.Members.Count ?? double.NaN;
        return [kind.Name, Figure.Format(writes), Figure.Format(perWrite), .. sizes.Select(static bytes => Figure.Format(bytes >> 20))];
    }
}
