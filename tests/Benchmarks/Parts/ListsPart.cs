// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Parts;

/// <summary>
/// Compares the lists with which an API server starts. All clusters exist at once, so that a round takes only seconds, in which the speed
/// of a virtual machine changes little.
/// </summary>
internal sealed class ListsPart(BenchmarkPlan plan, string apiServer, CancellationToken stop)
{
    public const int DefaultKeys = 40_000;

    private const int Rounds = 5;
    private const int PutsPerSecond = 100;
    private const string Time = "time (ms)";
    private const string Cpu = "server CPU (µs per pod)";
    private const string KeysTitle = $"only the keys of values of 4 KiB: {Time}";
    private const string StreamTitle = "pods through RangeStream";
    private const string StreamToRangeTitle = $"{StreamTitle}: server CPU / that of the largest pages";
    private const double StreamToRangeMax = 1.1;
    private const string KeysPrefix = "large/";

    private static readonly int[] Pages = [PageKeys, ControlPlaneRound.PageKeys];

    private readonly Dictionary<string, MeasuredCluster> _clusters = [];
    private readonly ServerFigures _results = new();

    public async Task<PartReport> RunAsync()
    {
        try
        {
            await ComparePodsAsync(await PodSamples.LoadAsync(apiServer, plan.Servers[0], plan.Data, stop));
            await CompareKeysAsync();
        }
        finally
        {
            foreach (var cluster in _clusters.Values)
                await cluster.DisposeAsync();
        }

        var text = _results.FormatLeads($"{plan.Keys:N0} keys");
        var method = $"""
            The pods are those of the [large control plane](#a-large-control-plane), written in random order. The clusters are idle, and
            take turns in {plan.Rounds ?? Rounds} rounds, after one to warm up. One client lists through the leader, and decodes the pages.
            For the p99, the lists are repeated while another client sends {PutsPerSecond} small puts per second. The values of 4 KiB are
            written twice, and a round takes the median of five lists of their keys. Each RangeStream directly follows a list in the
            largest pages, with which it is compared. etcd has this call from 3.7 on.
            """;

        // Even without compression, a lookup for each value costs more than etcd's copy from mapped memory. The CPU time therefore has
        // no target relative to etcd. Neither do the largest pages, for which etcd does not count the remaining keys repeatedly.
        var targets = new[] { Title(PageKeys, Time), KeysTitle }
            .Select(title => TargetRow.AtMost(1, title, _results.RatioTo(ServerKind.Etcd, title)))
            .Append(TargetRow.AtMost(StreamToRangeMax, StreamToRangeTitle, _results.Of(ServerKind.Raft, StreamToRangeTitle)));
        return new([.. targets], text, HasFailures: false)
        {
            Method = method,
            Headlines =
            [
                Head($"list {plan.Keys:N0} pods in pages of {Pages[^1]:N0} (ms)", Title(Pages[^1], Time)),
                Head($"the same: {Cpu}", Title(Pages[^1], Cpu)),
                Head($"list {plan.Keys:N0} pods through RangeStream (ms)", $"{StreamTitle}: {Time}"),
            ],
        };

        Headline Head(string title, string figure) => Headline.Of(title, server => _results.Of(server, figure));
    }

    private static string Title(int page, string figure) => $"pods in pages of {page:N0}: {figure}";

    private async Task ComparePodsAsync(PodSamples samples)
    {
        foreach (var kind in plan.Servers)
            await (_clusters[kind.Name] = new(kind, plan.Data)).StartAsync();
        await VisitAsync(plan.Servers, async (cluster, client, record) =>
        {
            await using var load = new PodLoad(client, samples, plan.Keys, stop);
            await cluster.WaitUntilIdleAsync(stop);
            await load.FillAsync(cluster);
            await cluster.WaitUntilIdleAsync(stop);
            record($"pods: {ControlPlaneRound.StoreSize}", (double)cluster.StoreFileBytes / load.WrittenBytes);
        });
        foreach (var page in Pages)
        {
            await AlternateAsync(async (cluster, client, record) =>
            {
                var before = cluster.CpuTime;
                record(Title(page, Time), await cluster.MeasureAsync(1, _ => ListAsync(client, page)));
                record(Title(page, Cpu), (cluster.CpuTime - before).TotalMicroseconds / plan.Keys);
            });
        }

        await AlternateAsync(MeasureStreamAsync);
        foreach (var page in Pages)
        {
            await AlternateAsync(async (cluster, client, record) =>
                record(Title(page, "p99 of other puts (ms)"), await MeasurePutsAsync(cluster, () => ListAsync(client, page))));
        }
    }

    private async Task MeasureStreamAsync(MeasuredCluster cluster, StoreClient client, Action<string, double> record)
    {
        try
        {
            var before = cluster.CpuTime;
            await ListAsync(client, Pages[^1]);
            var between = cluster.CpuTime;
            var time = await cluster.MeasureAsync(1, async _ => Expect(plan.Keys, (await client.StreamAsync(PodSamples.Prefix)).Count));
            var cpu = cluster.CpuTime - between;
            record($"{StreamTitle}: {Time}", time);
            record($"{StreamTitle}: {Cpu}", cpu.TotalMicroseconds / plan.Keys);
            record(StreamToRangeTitle, cpu / (between - before));
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unimplemented)
        {
            // An older etcd has no result.
        }
    }

    private async Task CompareKeysAsync()
    {
        await VisitAsync([.. plan.Servers, .. plan.Servers], async (cluster, client, _) =>
        {
            await client.PutAsync(KeysPrefix, plan.Keys, valueBytes: 4096);
            await cluster.WaitUntilIdleAsync(stop);
        });
        await AlternateAsync(async (cluster, client, record) => record(KeysTitle, await cluster.MeasureAsync(5, async _ =>
            Expect(plan.Keys, (await client.Kv.RangeAsync(new(All(KeysPrefix)) { KeysOnly = true }, cancellationToken: stop)).Kvs.Count))));
    }

    private async Task ListAsync(StoreClient client, int page) =>
        Expect(plan.Keys, (await client.ListAsync(PodSamples.Prefix, pageKeys: page)).Count);

    private async Task<double> MeasurePutsAsync(MeasuredCluster cluster, Func<Task> meanwhile)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var leader = await cluster.GetLeaderAsync();
        var puts = new FixedRate(PutsPerSecond, () => cluster.PutAsync(leader, TimeSpan.FromMinutes(1)));
        var putting = puts.RunAsync(end.Token);
        await meanwhile();
        await end.CancelAsync();
        await putting;
        return puts.Take() is (var latencies, Failures: 0) ? latencies.Percentile(0.99).TotalMilliseconds : double.PositiveInfinity;
    }

    private async Task AlternateAsync(Visit measure)
    {
        await VisitAsync(plan.Servers, (cluster, client, _) => measure(cluster, client, static (_, _) => { }));
        await VisitAsync(plan.Alternate(Rounds), measure);
    }

    private async Task VisitAsync(IEnumerable<ServerKind> kinds, Visit visit)
    {
        foreach (var kind in kinds)
        {
            using var client = new StoreClient(await _clusters[kind.Name].GetLeaderAsync(), stop);
            await visit(_clusters[kind.Name], client, _results.RecorderOf(kind.Name));
        }
    }

    private delegate Task Visit(MeasuredCluster cluster, StoreClient client, Action<string, double> record);
}
