// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Settings;

namespace Raft.Server.Tests.Services;

/// <summary>Tests the version of etcd that a member reports.</summary>
public sealed class ReportedVersionTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", "3.7.1", "3.7")]
    [InlineData("3.5.30", "3.5.30", "3.5")]
    public async Task All_interfaces_report_the_same_version(string setting, string release, string minor)
    {
        await using var server = await InProcessServer.StartAsync($"--reported-etcd-version={setting}");
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        using var http = new HttpClient();
        var (maintenance, cluster) = (new Maintenance.MaintenanceClient(channel), $"{minor}.0");

        var status = await maintenance.StatusAsync(new());
        Assert.Equal((release, cluster), (status.Version, status.StorageVersion));

        var page = JsonNode.Parse(await http.GetStringAsync(new Uri(server.ClientUrl + "/version"), Stop))!;
        Assert.Equal((release, cluster, cluster), ((string?)page["etcdserver"], (string?)page["etcdcluster"], (string?)page["storage"]));

        var metrics = await Scrape.ReadAsync(server.ClientUrl);
        Assert.Equal(1, metrics[$"etcd_server_version{{server_version=\"{release}\"}}"]);
        Assert.Equal(1, metrics[$"etcd_cluster_version{{cluster_version=\"{minor}\"}}"]);

        using var snapshot = maintenance.Snapshot(new());
        Assert.Equal(cluster, (await snapshot.ResponseStream.ReadAllAsync(Stop).ToListAsync(Stop))[0].Version);

        Assert.Equal(cluster, (await maintenance.DowngradeAsync(new() { Version = "3.4" })).Version);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => maintenance.DowngradeAsync(new() { Version = minor }).ResponseAsync);
        Assert.Equal("etcdserver: invalid downgrade target version", refusal.Status.Detail);
    }

    [Fact]
    public void Another_version_prevents_the_start()
    {
        using var problems = new StringWriter();

        Assert.Null(OptionsReader.Read(["--reported-etcd-version=3.8.0"], static _ => null, problems).Options);
        Assert.Contains("expected 3.5.30 or 3.7.1", problems.ToString(), StringComparison.Ordinal);
    }
}
