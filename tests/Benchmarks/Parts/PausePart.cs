// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures the longest time without an acknowledged write under sustained load.</summary>
internal sealed class PausePart(BenchmarkPlan plan, CancellationToken stop)
{
    private static readonly TimeSpan CompactionInterval = TimeSpan.FromSeconds(15);

    private static readonly (string Title, Func<Measurement, double> Value)[] Columns =
    [
        ("puts/s", static one => one.PerSecond),
        ("longest pause (ms)", static one => one.LongestPauseMs),
        ("p99 (ms)", static one => one.P99Ms),
        ("p99.9 (ms)", static one => one.P999Ms),
        ("slowest put (ms)", static one => one.Latencies.Percentile(1).TotalMilliseconds),
        ("resident memory (MiB)", static one => one.ResidentMiB),
        ("failed requests", static one => one.Failures),
    ];

    private readonly Load _load = LoadList.Matching("put-1000").Single() with { Seconds = plan.Seconds ?? 600 };
    private readonly Results _results = new();

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 1))
            await MeasureAsync(kind);

        var rows =
            from kind in plan.Servers
            let cells = Columns.Select(column => _results.Of(kind.Name, _load.Name, column.Value).FormatSpread())
            select cells.Prepend(kind.Name).ToArray();
        var text = $"""
            {Markdown.Table(["server", .. Columns.Select(static column => column.Title)], rows)}

            {plan.LoadSetup}
            {_load.Clients:N0} clients send puts for {_load.Seconds} s. A pause is a period in which no member acknowledges a write.
            The history is compacted every {CompactionInterval.TotalSeconds} s, because the store would otherwise exceed its quota of 8 GiB.
            """;
        var pause = _results.Of(ServerKind.Raft, _load.Name, static one => one.LongestPauseMs).Highest;
        var target = TargetRow.AtMost(100, $"longest write pause during {_load.Seconds} s of full load", pause, "ms");
        return new([target], text, _results.HasFailures);
    }

    private async Task MeasureAsync(ServerKind kind)
    {
        await using var run = new ClusterRun(plan, kind, _results, stop);
        await run.StartAsync();
        var term = (await run.Cluster.GetHeaderAsync()).RaftTerm;
        var measuring = run.MeasureAsync(_load);
        while (await Task.WhenAny(measuring, Task.Delay(CompactionInterval, CancellationToken.None)) != measuring)
        {
            run.Print("store size", $"{await run.Cluster.GetStoreBytesAsync() >> 20,9:N0} MiB");
            await run.Cluster.CompactAsync();
        }

        await measuring;
        run.Print("elections", $"{(await run.Cluster.GetHeaderAsync()).RaftTerm - term,9:N0}");
    }
}
