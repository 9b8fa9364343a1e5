// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Store;

/// <summary>etcd's own load generator.</summary>
internal sealed class EtcdTool(string path, MeasuredCluster cluster, CancellationToken stop)
{
    /// <summary>Writes the same value to random keys, through all members.</summary>
    public async Task<(double PerSecond, double P99Ms)> PutAsync(int requests, int keys, int valueBytes, int clients)
    {
        string[] arguments =
        [
            "put", $"--key-size={KeySpace.Name(0).Length}", $"--val-size={valueBytes}", $"--key-space-size={keys}", "--precise",
            $"--total={requests}", $"--clients={clients}", $"--conns={cluster.Members.Count * Connections.PerMember}",
            $"--endpoints={string.Join(',', cluster.Members.Select(static member => member.ClientUrl))}",
        ];
        var start = new ProcessStartInfo(path, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var process = Process.Start(start)!;
        await using var kill = stop.Register(process.Kill);
        var streams = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(stop), process.StandardError.ReadToEndAsync(stop));
        await process.WaitForExitAsync(stop);

        // The exit code does not reflect failed requests.
        return process.ExitCode == 0 && !streams[0].Contains("Error distribution", StringComparison.Ordinal)
            ? (Parse(streams[0], "Requests/sec:"), 1000 * Parse(streams[0], "99% in"))
            : throw new InvalidOperationException($"puts failed against {cluster.Kind.Name}:\n{string.Concat(streams)}");
    }

    private static double Parse(string output, string label) =>
        double.Parse(output.Split(label)[1].TrimStart().Split(' ', '\n')[0], CultureInfo.InvariantCulture);
}
