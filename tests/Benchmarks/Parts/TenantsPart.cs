// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Protocol.V1;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures the bystander during the disturbances of a busy user, and the time for the usage of a large store.</summary>
/// <param name="only">The groups to run, or null for all.</param>
internal sealed class TenantsPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    public static readonly string[] Groups = ["list", "compare", "put", "usage"];

    private const int Prefixes = 100;

    public async Task<PartReport> RunAsync()
    {
        var report = only is ["usage"] ? new([], "", HasFailures: false) : await new BystanderPart(plan, only ?? Groups, stop).RunAsync();
        var usage = new Series((only ?? Groups).Contains("usage") ? [await MeasureUsageAsync()] : []);
        var title = $"usage of {plan.Keys:N0} keys in {Prefixes} prefixes";
        return report with { Targets = [.. report.Targets, TargetRow.AtMost(1_000, title, usage, "ms")] };
    }

    private async Task<double> MeasureUsageAsync()
    {
        await using var cluster = new MeasuredCluster(plan.Servers.First(static kind => kind.Name == ServerKind.Raft), plan.Data);
        await cluster.StartAsync();
        using var client = new StoreClient(await cluster.GetLeaderAsync(), stop);
        for (var prefix = 0; prefix < Prefixes; prefix++)
            await client.PutAsync($"/{prefix}/", plan.Keys / Prefixes, valueBytes: 100);
        return await cluster.MeasureAsync(9, async _ =>
        {
            var usage = await new Tenants.TenantsClient(client.Channel).UsageAsync(new() { Limit = Prefixes }, cancellationToken: stop);
            StoreClient.Expect(plan.Keys, usage.Segments.Sum(static segment => segment.Keys));
        });
    }
}
