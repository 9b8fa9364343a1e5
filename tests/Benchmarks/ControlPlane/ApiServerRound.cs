// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Security.Cryptography;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Measures a cluster as the store of a real kube-apiserver. That holds all pods in memory, so they are fewer.</summary>
internal static class ApiServerRound
{
    public const int Pods = 20_000;
    public const int UpdatesPerSecond = 25;

    public static async Task RunAsync(
        MeasuredCluster cluster, PodSamples samples, string program, TimeSpan duration, Action<string, double> record,
        CancellationToken stop)
    {
        using var client = new StoreClient(await cluster.GetLeaderAsync(), stop);
        await using (var load = new PodLoad(client, samples, Pods, stop))
            await load.FillAsync(cluster);
        await using var server = new KubeApiServer(program, cluster.Members.Select(static member => member.ClientUrl), stop);
        await server.StartAsync();

        var updates = new FixedRate(UpdatesPerSecond, () => server.SendAsync(
            HttpMethod.Patch, samples.PathOf(RandomNumberGenerator.GetInt32(Pods)),
            $$"""{"metadata": {"annotations": {"example.com/probe": "{{Guid.NewGuid()}}"} } }"""));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var before = cluster.CpuTime;
        end.CancelAfter(duration);
        await updates.RunAsync(end.Token);
        var (latencies, failures) = updates.Take();
        record("p99 of updates (ms)", latencies.Percentile(0.99).TotalMilliseconds);
        record("failed updates", failures);
        record("cores of all members", (cluster.CpuTime - before) / duration);
        record("anonymous memory of a member (MiB)", cluster.AnonymousBytes >> 20);

        var started = Stopwatch.GetTimestamp();
        await server.StartAsync();
        record("a restarted API server is ready: s", Stopwatch.GetElapsedTime(started).TotalSeconds);
    }
}
