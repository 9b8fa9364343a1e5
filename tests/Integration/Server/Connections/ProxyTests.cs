// SPDX-License-Identifier: Apache-2.0

using System.IO.Compression;
using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Connections;

/// <summary>The programs around a cluster: load balancers, service discovery, monitoring and other .NET applications.</summary>
public sealed class ProxyTests
{
    [Theory]
    [Trait("Needs", "programs")]
    [InlineData("haproxy")]
    [InlineData("nginx")]
    public async Task The_configuration_in_the_guide_serves_through_the_failure_of_the_leader(string proxy)
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var address = $"127.0.0.1:{FreePort.Take()}";
        await using var process = await StartProxyAsync(proxy, address, cluster);
        await Until.TrueAsync("the proxy serves", async () => (await Etcdctl.TryAsync(address, "put", "k", "before")).ExitCode == 0);
        if (proxy == "haproxy")
        {
            // Until a member has passed its first check, one failed check during the election would take it out.
            await Until.TrueAsync("HAProxy has checked all members", () =>
                cluster.Members.All(member => process.Output.Contains($"raft/{member.Name} succeeded", StringComparison.Ordinal)));
        }

        await (await cluster.WaitForLeaderAsync()).Process!.KillAsync();

        // Each write has its own connection, so that the proxy tries all members. None of them may fail.
        for (var (previous, round) = ("before", 0); round < 6; previous = $"{round++}")
        {
            using var channel = GrpcChannel.ForAddress($"http://{address}");
            var (kv, key) = (new KV.KVClient(channel), ByteString.CopyFromUtf8("k"));
            Assert.Equal(previous, (await kv.RangeAsync(new() { Key = key })).Kvs[0].Value.ToStringUtf8());
            await kv.PutAsync(new() { Key = key, Value = ByteString.CopyFromUtf8($"{round}") });
        }
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_configuration_of_nginx_refuses_no_client_in_a_rolling_restart()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var address = $"127.0.0.1:{FreePort.Take()}";
        await using var process = await StartProxyAsync("nginx", address, cluster);
        await Until.TrueAsync("the proxy serves", async () => (await Etcdctl.TryAsync(address, "put", "k", "v")).ExitCode == 0);
        using var http = new HttpClient { DefaultRequestHeaders = { ConnectionClose = true } };

        foreach (var member in cluster.Members)
        {
            await member.Process!.TerminateAsync();

            // Each request has its own connection, so that the proxy tries all members.
            foreach (var _ in cluster.Members)
                Assert.Equal(HttpStatusCode.OK, (await http.GetAsync($"http://{address}/version")).StatusCode);
            cluster.Restart(member);
            await cluster.WaitUntilReadyAsync(member);
        }
    }

    [Fact]
    public async Task Serves_checks_discovery_and_compressed_metrics_despite_the_variables_of_another_application()
    {
        var foreign = $"http://127.0.0.1:{FreePort.Take()}";
        var variables = new Dictionary<string, string>
        {
            ["AllowedHosts"] = "example.com",
            ["Kestrel__Endpoints__Other__Url"] = foreign,
            ["ASPNETCORE_URLS"] = foreign,
            ["ASPNETCORE_PREFERHOSTINGURLS"] = "true",
            ["DOTNET_CONTENTROOT"] = "/missing",
        };
        await using var cluster = await LocalCluster.StartAsync(ServerProgram.Raft with { Variables = variables });
        var member = cluster.Members[0];
        using var http = new HttpClient { DefaultRequestHeaders = { { "Accept-Encoding", "gzip" } } };

        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(foreign));
        foreach (var path in (string[])["/", "/health", "/metrics"])
        {
            Assert.Equal(HttpStatusCode.OK, (await http.SendAsync(new(HttpMethod.Options, member.ClientUrl + path))).StatusCode);
            Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(member.PeerUrl + path)).StatusCode);
        }

        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync($"{member.ClientUrl}/members")).StatusCode);
        var listed = JsonNode.Parse(await http.GetStringAsync($"{member.PeerUrl}/members"))!;
        Assert.Equal(member.ClientUrl, (string?)listed[0]!["clientURLs"]![0]);
        Assert.Equal(await http.GetStringAsync($"{member.ClientUrl}/version"), await http.GetStringAsync($"{member.PeerUrl}/version"));
        var compressed = await http.GetStreamAsync($"{member.MetricsUrl}/metrics");
        using var metrics = new StreamReader(new GZipStream(compressed, CompressionMode.Decompress));
        Assert.Contains("etcd_server_has_leader 1", await metrics.ReadToEndAsync(), StringComparison.Ordinal);
    }

    private static async Task<ChildProcess> StartProxyAsync(string proxy, string address, LocalCluster cluster)
    {
        var file = Path.Combine(cluster.Folder, "proxy.conf");
        var guide = await File.ReadAllTextAsync(Repository.Find("docs/how-to/use-a-load-balancer.md"));
        var text = ProxyGuide.Configure(guide, proxy, address, cluster.Members);
        var addition = proxy == "nginx" ? $"daemon off; master_process off; pid {file}.pid;" : "option log-health-checks\n";
        await File.WriteAllTextAsync(file, text + addition);
        return ChildProcess.Start($"/usr/sbin/{proxy}", proxy == "nginx" ? ["-e", "stderr", "-c", file] : ["-db", "-f", file]);
    }
}
