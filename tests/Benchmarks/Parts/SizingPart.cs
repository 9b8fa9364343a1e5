// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures what users need to size a member: its cost without requests, its restart, and its cost per request.</summary>
internal sealed class SizingPart(BenchmarkPlan plan, CancellationToken stop)
{
    private const int FewKeys = 1_000;
    private const int Restarts = 5;
    private const int Clients = 64;
    private const double LoadSeconds = 5;
    private const double MiB = 1 << 20;
    private const string FewKeysMemory = "idle, 1,000 keys: anonymous memory (MiB)";

    private readonly ServerFigures _figures = new();
    private readonly Results _results = new();

    /// <summary>Long enough for three of the checks at which an idle member returns memory.</summary>
    private readonly TimeSpan _rest = TimeSpan.FromSeconds(plan.Seconds ?? 15);

    private string ManyKeysMemory => $"idle, {plan.Keys:N0} keys: resident memory (MiB)";

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
            await RunRoundAsync(kind);

        var method = $"""
            Each round starts a new cluster. After the keys have been written, each member lists them once, and the cluster rests for
            {_rest.TotalSeconds} s. The idle CPU time is the mean of the members in the second half of that rest. Memory is that of the
            member with the most. A follower with {FewKeys:N0} keys is killed and restarted {Restarts} times, of which the median counts.

            The gets and then the puts run for {plan.Seconds ?? LoadSeconds} s each, after a warm-up.
            {plan.LoadSetup}
            """;
        TargetRow[] targets =
        [
            TargetRow.AtMost(25, FewKeysMemory, _figures.Of(ServerKind.Raft, FewKeysMemory)),
            TargetRow.AtMost(1, $"{ManyKeysMemory} / etcd", _figures.RatioTo(ServerKind.Etcd, ManyKeysMemory)),
        ];
        return new(targets, _figures.FormatSpreads(), _results.HasFailures) { Method = method };
    }

    private static async Task MeasureRestartsAsync(MeasuredCluster cluster, Action<string, double> record)
    {
        var restarts = new List<(double Ms, double CpuMs)>();
        while (restarts.Count < Restarts)
            restarts.Add(await RestartFollowerAsync(cluster));

        record("restart until a linearizable read (ms)", restarts.Select(static one => one.Ms).Order().ElementAt(Restarts / 2));
        record("restart: CPU time until that read (ms)", restarts.Select(static one => one.CpuMs).Order().ElementAt(Restarts / 2));
    }

    private static async Task<(double Ms, double CpuMs)> RestartFollowerAsync(MeasuredCluster cluster)
    {
        var leader = await cluster.GetLeaderAsync();
        var follower = cluster.Members.First(one => one != leader);
        await follower.Process!.KillAsync();

        var started = Stopwatch.GetTimestamp();
        cluster.Restart(follower);
        await MeasuredCluster.WaitUntilReadableAsync(follower);
        var time = Stopwatch.GetElapsedTime(started);
        var cpu = Usage.Of(follower.Process!).Cpu;
        return (time.TotalMilliseconds, cpu.TotalMilliseconds);
    }

    private async Task RunRoundAsync(ServerKind kind)
    {
        var record = _figures.RecorderOf(kind.Name);
        await using var run = new ClusterRun(plan, kind, _results, stop);
        await run.Cluster.StartAsync();
        await MeasureFewKeysAsync(run.Cluster, record);
        await MeasureRestartsAsync(run.Cluster, record);
        await MeasureManyKeysAsync(run.Cluster, record);
        await MeasureLoadAsync(run, LoadList.Gets(Clients), "linearizable get", record);
        await MeasureLoadAsync(run, LoadList.Puts(Clients), "put", record);
    }

    private async Task MeasureFewKeysAsync(MeasuredCluster cluster, Action<string, double> record)
    {
        await FillAsync(cluster, FewKeys);
        var halfRest = _rest / 2;
        await Task.Delay(halfRest, stop);
        var getWork = MemberWork.Start(cluster);
        await Task.Delay(halfRest, stop);

        var cores = getWork().Cpu / halfRest / cluster.Members.Count;
        record($"idle, {FewKeys:N0} keys: CPU (millicores)", 1000 * cores);
        record(FewKeysMemory, cluster.AnonymousBytes / MiB);
    }

    private async Task MeasureManyKeysAsync(MeasuredCluster cluster, Action<string, double> record)
    {
        await FillAsync(cluster, plan.Keys);
        await Task.Delay(_rest, stop);

        var residentBytes = cluster.Members.Max(static member => Usage.Of(member.Process!).ResidentBytes);
        record($"idle, {plan.Keys:N0} keys: anonymous memory (MiB)", cluster.AnonymousBytes / MiB);
        record(ManyKeysMemory, residentBytes / MiB);
    }

    private static async Task MeasureLoadAsync(ClusterRun run, Load load, string request, Action<string, double> record)
    {
        var measurement = await run.MeasureAsync(load with { Seconds = LoadSeconds });
        record($"{request}s/s, {load.Clients} clients", measurement.PerSecond);
        record($"CPU time per {request} (µs)", measurement.ServerCpuUs);
    }

    private async Task FillAsync(MeasuredCluster cluster, int keys)
    {
        using (var writer = new StoreClient(await cluster.GetLeaderAsync(), stop))
            await writer.PutAsync(KeySpace.Prefix, keys, KeySpace.ValueBytes);
        foreach (var member in cluster.Members)
        {
            using var reader = new StoreClient(member, stop);
            StoreClient.Expect(keys, (await reader.ListAsync(KeySpace.Prefix)).Count);
        }
    }
}
