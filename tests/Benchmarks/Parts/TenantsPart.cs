// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Protocol.V1;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures how a busy user affects a quiet one, and the time for the usage of a large store.</summary>
/// <param name="only">The groups to run (list, compare, put, usage), or null for all.</param>
internal sealed class TenantsPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    private const int Prefixes = 100;

    private static readonly (string Group, string Title, double TargetMs, Func<TenantRound, Task<Sharing>> Run)[] Rows =
    [
        ("list", "32 clients list 10,000 x 2 KiB", 5, static round => round.ListAsync()),
        ("compare", "8 clients compare a range of 200,000 keys, and put", 50, static round => round.CompareAsync()),
        ("put", "64 clients put 500 kB", 40, static round => round.PutAsync()),
    ];

    private readonly List<(string Server, string Title, Sharing Result)> _results = [];

    public async Task<PartReport> RunAsync()
    {
        var rows = Rows.Where(row => only?.Contains(row.Group) ?? true).ToList();
        foreach (var kind in rows is [] ? [] : plan.Alternate(3))
        {
            await using var cluster = new MeasuredCluster(kind, plan.Data);
            await cluster.StartAsync();
            foreach (var (_, title, _, run) in rows)
            {
                _results.Add((kind.Name, title, await run(new(cluster, TimeSpan.FromSeconds(plan.Seconds ?? 4), stop))));
                Console.Error.WriteLine($"{kind.Name,-10} {_results[^1].Result}  {title}");
            }
        }

        var usage = new Series(only?.Contains("usage") ?? true ? [await MeasureUsageAsync()] : []);
        var cells =
            from row in rows
            from kind in plan.Servers
            let alone = Of(kind.Name, row.Title, static one => one.Alone)
            select new[]
            {
                row.Title, kind.Name, Of(kind.Name, row.Title, static one => one.QuietMilliseconds).FormatSpread(),
                alone.FormatSpread(), alone.Median > 0 ? Kept(kind.Name, row.Title).FormatSpread() : "-",
            };
        var text = string.Create(CultureInfo.InvariantCulture, $"""
            {Markdown.Table(["the busy user", "server", "quiet put (ms)", "busy user alone (requests/s)", "share that it keeps"], cells)}

            Each user has one connection to the leader. The quiet user pauses for {TenantRound.PauseMs} ms after each put, and its time is
            the median. `usage` takes {usage.FormatMedian()} ms for {plan.Keys:N0} keys in {Prefixes} prefixes (median of nine).
            A dash means that the busy user alone completed no request in most rounds.
            """);
        return new(
            [
                .. rows.SelectMany(row => new[]
                {
                    TargetRow.AtMost(row.TargetMs, row.Title, Of(ServerKind.Raft, row.Title, one => one.QuietMilliseconds), "ms"),
                    TargetRow.AtLeast(0.7, $"{row.Title}: kept throughput", Kept(ServerKind.Raft, row.Title)),
                }),
                TargetRow.AtMost(1_000, "usage", usage, "ms"),
            ],
            text, HasFailures: false);
    }

    private async Task<double> MeasureUsageAsync()
    {
        await using var cluster = new MeasuredCluster(plan.Servers.First(static kind => kind.Name == ServerKind.Raft), plan.Data);
        await cluster.StartAsync();
        using var client = new StoreClient(await cluster.GetLeaderAsync(), stop);
        for (var prefix = 0; prefix < Prefixes; prefix++)
            await client.PutAsync($"/{prefix}/", plan.Keys / Prefixes, valueBytes: 100);
        var request = new UsageRequest { Prefix = ByteString.Empty, Limit = Prefixes };
        return await cluster.MeasureAsync(9, async _ =>
        {
            var usage = await new Tenants.TenantsClient(client.Channel).UsageAsync(request, cancellationToken: stop);
            StoreClient.Expect(plan.Keys, usage.Segments.Sum(static segment => segment.Keys));
        });
    }

    /// <summary>Omits the rounds in which no request of the busy user alone has completed.</summary>
    private Series Kept(string server, string title) => Of(server, title, static one => one.Together / one.Alone);

    private Series Of(string server, string title, Func<Sharing, double> read) =>
        new(_results.Where(one => (one.Server, one.Title) == (server, title)).Select(one => read(one.Result)).Where(double.IsFinite));
}
