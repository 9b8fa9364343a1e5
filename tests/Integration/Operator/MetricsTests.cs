// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Raft.Metrics;
using Raft.Operator.Api;
using Raft.Operator.Host.Metrics;
using Raft.Operator.Host.Tests.Kubernetes;

namespace Raft.Operator.Host.Tests;

/// <summary>Tests the operator metrics that the charts' alerting rules query.</summary>
public sealed class MetricsTests(ApiServer server)
{
    [Fact]
    public async Task Reports_each_cluster_until_it_is_deleted()
    {
        var space = await server.NewNamespaceAsync();
        var clusters = new Clusters(server, space);
        await using var running = await RunningOperator.StartAsync(server, space);
        await clusters.CreateAsync("db");

        await Until.TrueAsync("all certificates have an expiry time", async () =>
            (await SeriesAsync())
                .Count(series => series.StartsWith("raft_certificate_expiry_timestamp_seconds{", StringComparison.Ordinal)) == 5);
        var series = await SeriesAsync();
        Assert.Contains(series, each => Matches(each, "raft_cluster_condition", "type=\"Available\"", "status=\"False\""));
        Assert.Single(series, each => Matches(each, "raft_cluster_phase", "phase=\"Creating\""));
        Assert.All(series, each => Assert.Contains("cluster=\"db\"", each, StringComparison.Ordinal));

        await clusters.DeleteAsync("db");
        await Until.TrueAsync("the metrics of the cluster are removed", async () => (await SeriesAsync()).Count == 0);

        async Task<List<string>> SeriesAsync() =>
            [.. (await running.ScrapeAsync()).Where(each => each.Contains($"namespace=\"{space}\"", StringComparison.Ordinal))];
    }

    [Fact]
    public async Task Counts_reconciliations_and_requests_and_reports_the_leader()
    {
        var space = await server.NewNamespaceAsync();
        await using var running = await RunningOperator.StartAsync(server, space);
        await new Clusters(server, space).CreateAsync("db");

        foreach (var (name, labels) in ((string, string[])[])
            [
                ("raft_operator_reconciliations_total", ["result=\"success\""]),
                ("raft_operator_api_requests_total", ["verb=\"watch\"", "resource=\"raftclusters\""]),
                ("raft_operator_api_requests_total", ["verb=\"patch\"", "resource=\"raftclusters/status\""]),
            ])
        {
            await Until.TrueAsync($"{name} exists", async () => (await running.ScrapeAsync()).Any(each => Matches(each, name, labels)));
        }

        Assert.Contains("raft_operator_leading 1", await running.ScrapeAsync());
    }

    [Fact]
    public void Reports_thousands_of_clusters()
    {
        var set = new MetricSet();
        var metrics = new ClusterMetrics(set, () => true);
        for (var number = 0; number < 5000; number++)
            metrics.Update(new() { Metadata = new() { Name = $"db-{number}" } }, new() { Phase = Phases.Running }, [], new([], []));

        var output = new ArrayBufferWriter<byte>();
        MetricSet.Write(output, set);

        Assert.Equal(5000, output.WrittenSpan.Count("raft_cluster_phase{"u8));
    }

    [Fact]
    public async Task Stops_reporting_a_cluster_that_was_deleted_while_the_API_server_was_unreachable()
    {
        var space = await server.NewNamespaceAsync();
        var clusters = new Clusters(server, space);
        using var faults = new ApiFaults();
        await using var running = await RunningOperator.StartAsync(server, space, handlers: faults);
        await clusters.CreateAsync("db");
        await Until.TrueAsync("the cluster is reported", IsReportedAsync);

        await faults.DisconnectDuringAsync(() => clusters.DeleteAsync("db"));

        await Until.TrueAsync("the cluster is no longer reported", async () => !await IsReportedAsync());

        async Task<bool> IsReportedAsync() => (await running.ScrapeAsync()).Any(each => Matches(each, "raft_cluster_phase"));
    }

    [Theory]
    [InlineData("GET", "/api/v1/namespaces/x/pods?labelSelector=a", "list pods")]
    [InlineData("GET", "/api/v1/namespaces/x/pods?watch=true", "watch pods")]
    [InlineData("GET", "/api/v1/namespaces/x/secrets/db-ca", "get secrets")]
    [InlineData("GET", "/api/v1/nodes/a", "get nodes")]
    [InlineData("GET", "/api/v1/namespaces/x", "get namespaces")]
    [InlineData("PATCH", "/apis/raft.io/v1alpha1/namespaces/x/raftclusters/db/status", "patch raftclusters/status")]
    [InlineData("POST", "/apis/apps/v1/namespaces/x/statefulsets", "create statefulsets")]
    [InlineData("PUT", "/apis/coordination.k8s.io/v1/namespaces/x/leases/raft-operator", "update leases")]
    [InlineData("DELETE", "/api/v1/namespaces/x/pods/db-0", "delete pods")]
    [InlineData("GET", "/apis/policy/v1", "get discovery")]
    [InlineData("GET", "/version", "get discovery")]
    public void Labels_requests_with_RBAC_verbs_and_resources(string method, string path, string expected)
    {
        var (verb, resource) = ApiRequestCounter.Describe(new HttpMethod(method), new Uri("https://server" + path));
        Assert.Equal(expected, $"{verb} {resource}");
    }

    private static bool Matches(string series, string name, params string[] labels) =>
        series.StartsWith(name + "{", StringComparison.Ordinal) && labels.All(label => series.Contains(label, StringComparison.Ordinal));
}
