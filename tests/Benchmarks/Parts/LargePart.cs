// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures the memory usage and the restart time with a large data set.</summary>
internal sealed class LargePart(BenchmarkPlan plan, CancellationToken stop)
{
    public const int DefaultKeys = 10_000_000;

    private readonly Load _load = LoadList.Matching("mix-256").Single() with { Seconds = plan.Seconds ?? Load.LongSeconds };
    private readonly Results _results = new();

    public async Task<PartReport> RunAsync()
    {
        var rows = new List<string[]>();
        foreach (var kind in plan.Servers)
            rows.Add(await MeasureAsync(kind));

        // Only the first round includes memory that the members retained from writing the keys. The median would hide it.
        var memory = _results.Of(ServerKind.Raft, _load.Name, static one => one.ResidentMiB).Highest;
        var restart = _results.Milliseconds(ServerKind.Raft, Moment.RestartWithData);
        TargetRow[] targets =
        [
            TargetRow.AtMost(2000, $"{plan.Keys:N0} keys: restart after kill -9", restart, "ms"),
            TargetRow.AtMost(300, $"{plan.Keys:N0} keys: resident memory, maximum of all rounds", memory, "MiB"),
        ];
        string[] header =
            ["server", "load time (ms)", "peak memory during load (MiB)", "requests/s", "resident memory (MiB)", "restart time (ms)"];
        var text = $"""
            {Markdown.Table(header, rows)}

            {plan.LoadSetup}
            The keys are loaded once, before the first round. Each round runs {_load.Clients} clients ({_load.Title}) for {_load.Seconds} s,
            records the highest memory usage of any member, and then kills and restarts all members. The restart time is measured from
            starting the members to the first acknowledged write, so it includes the leader election. The benchmark does not clear the page
            cache.
            """;
        return new(targets, text, _results.HasFailures);
    }

    private async Task<string[]> MeasureAsync(ServerKind kind)
    {
        await using var run = new ClusterRun(plan, kind, _results, stop);
        await run.StartAsync();
        var peakBytes = run.Cluster.Members.Max(static member => member.Process!.PeakResidentBytes);
        for (var round = 0; round < (plan.Rounds ?? 3); round++)
        {
            await run.MeasureAsync(_load);
            await run.KillAndRestartAsync();
        }

        return
        [
            kind.Name, _results.Milliseconds(kind.Name, Moment.Fill).FormatMedian(), $"{peakBytes >> 20}",
            _results.Of(kind.Name, _load.Name, static one => one.PerSecond).FormatSpread(),
            _results.Of(kind.Name, _load.Name, static one => one.ResidentMiB).FormatSpread(),
            _results.Milliseconds(kind.Name, Moment.RestartWithData).FormatSpread(),
        ];
    }
}
