// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Uses etcd's own load generator to repeat the workloads that have a throughput target, as an independent check.</summary>
internal sealed class ToolPart(BenchmarkPlan plan, string tool, CancellationToken stop)
{
    private readonly List<Load> _loads = [.. plan.Loads.Where(static load => load.HasTarget && !load.IsScan)];
    private readonly List<(string Server, Load Load, string Output, TimeSpan ServerCpu)> _outputs = [];

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
        {
            await using var run = new ClusterRun(plan, kind, new Results(), stop);
            await run.StartAsync();
            foreach (var load in _loads)
            {
                var cpuBefore = GetCpuTime(run.Cluster);
                var output = await RunToolAsync(run.Cluster, load);
                _outputs.Add((kind.Name, load, output, GetCpuTime(run.Cluster) - cpuBefore));
                run.Print(load.Name, $"{Parse(output, "Requests/sec:"),9:N0}/s");
            }
        }

        var text = $"""
            The `benchmark` tool from etcd 3.4, built from Debian's source package, sends the same number of requests to each server in
            alternating rounds, without a warm-up. Gets read a single key, and puts write the same value to random keys. The tool uses more
            CPU time per request than this project's load generator does. This overhead is the same for both servers, so it moves the
            throughput ratios closer to 1. The server CPU ratio excludes the overhead.

            {string.Join("\n\n", plan.Servers.Where(static kind => kind.Name != ServerKind.Raft).Select(kind => Compare(kind.Name)))}
            """;
        return new([], text, HasFailures: false);
    }

    private static TimeSpan GetCpuTime(MeasuredCluster cluster) =>
        cluster.Members.Aggregate(TimeSpan.Zero, static (sum, member) => sum + Usage.Of(member.Process!).Cpu);

    private static bool IsPut(Load load) => load.Name.StartsWith("put-", StringComparison.Ordinal);

    /// <summary>Returns the number after a label, or NaN if the tool omitted it, as it does for percentiles of very short runs.</summary>
    private static double Parse(string output, string label) => output.Split(label) is [_, var rest]
        ? double.Parse(rest.TrimStart().Split(' ', '\n')[0], CultureInfo.InvariantCulture)
        : double.NaN;

    /// <summary>The tool has no time limit, so the number of requests is derived from etcd's approximate throughput on two cores.</summary>
    private int CountRequests(Load load) =>
        (int)((plan.Seconds ?? Load.LongSeconds) * (load.Clients == 1 ? 1000 : IsPut(load) ? 8000 : 20000));

    private async Task<string> RunToolAsync(MeasuredCluster cluster, Load load)
    {
        var members = await Connections.SelectMembersAsync(cluster, plan.Target);
        string[] command = IsPut(load)
            ? ["put", $"--key-size={KeySpace.Name(0).Length}", $"--val-size={KeySpace.ValueBytes}", $"--key-space-size={plan.Keys}"]
            : ["range", KeySpace.Name(0), $"--consistency={(load.Name.Contains("serializable", StringComparison.Ordinal) ? 's' : 'l')}"];
        string[] arguments =
        [
            .. command, "--precise", $"--total={CountRequests(load)}", $"--clients={load.Clients}",
            $"--conns={Math.Min(load.Clients, members.Count * Connections.PerMember)}",
            $"--endpoints={string.Join(',', members.Select(static member => member.ClientUrl))}",
        ];
        var start = new ProcessStartInfo(tool, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var process = Process.Start(start)!;
        await using var kill = stop.Register(process.Kill);
        var streams = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(stop), process.StandardError.ReadToEndAsync(stop));
        await process.WaitForExitAsync(stop);
        // The exit code does not reflect failed requests.
        return process.ExitCode == 0 && !streams[0].Contains("Error distribution", StringComparison.Ordinal)
            ? streams[0]
            : throw new InvalidOperationException($"{load.Name} failed against {cluster.Kind.Name}:\n{string.Concat(streams)}");
    }

    private string Compare(string other) => Markdown.Table(
        [
            "workload", "clients", "requests", $"duration (s), raft / {other}", $"requests/s, raft / {other}", "throughput",
            "p99", "p99.9", "server CPU",
        ],
        _loads.Select(load => Compare(other, load)));

    private string[] Compare(string other, Load load)
    {
        return
        [
            load.Title, $"{load.Clients}", $"{Of(other, "Total:").Rounds} × {CountRequests(load):N0}",
            Both("Total:", "0.0"), Both("Requests/sec:", "N0"), Ratio("Requests/sec:"), Ratio("99% in"), Ratio("99.9% in"),
            CpuOf(ServerKind.Raft).RelativeTo(CpuOf(other)).FormatSpread(TargetRow.Ratio),
        ];

        Series Of(string server, string label) =>
            new(_outputs.Where(one => one.Server == server && one.Load == load).Select(one => Parse(one.Output, label)));
        Series CpuOf(string server) =>
            new(_outputs.Where(one => one.Server == server && one.Load == load).Select(static one => one.ServerCpu.TotalSeconds));
        string Both(string label, string format) =>
            $"{Of(ServerKind.Raft, label).FormatMedian(format)} / {Of(other, label).FormatMedian(format)}";
        string Ratio(string label) => Of(ServerKind.Raft, label).RelativeTo(Of(other, label)).FormatSpread(TargetRow.Ratio);
    }
}
