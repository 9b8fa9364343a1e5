// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Connections;

public sealed class DescriptorTests
{
    [Theory]
    [InlineData("client")]
    [InlineData("metrics")]
    [InlineData("peer")]
    public async Task Leaked_connections_leave_descriptors_for_files_and_for_the_other_listeners(string listener)
    {
        await using var cluster = await StartAsync("ulimit -n 512");
        var member = cluster.Members[0];
        var kv = new KV.KVClient(cluster.GetChannel(member));
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFrom(new byte[1 << 20]) };
        await kv.PutAsync(put);
        var url = listener switch { "client" => member.ClientUrl, "metrics" => member.MetricsUrl, _ => member.PeerUrl };

        var leaked = await ConnectAsync(url, 600);
        await kv.PutAsync(put);
        await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).DefragmentAsync(new()); // opens new files

        // The kernel completes a connection before the server accepts or refuses it.
        var warning = $"The limit {listener}_connections has refused 127.0.0.1";
        await Until.TrueAsync("the limit is logged", () => member.Process!.Output.Contains(warning));
        var scrape = await Scrape.ReadAsync(listener == "client" ? member.MetricsUrl : member.ClientUrl);
        Assert.InRange(scrape[$"raft_server_connections_rejected_total{{listener=\"{listener}\"}}"], 1, 600);
        leaked.ForEach(static connection => connection.Dispose());
        using var http = new HttpClient();
        await LocalCluster.WaitUntilAsync("new clients are accepted", member, async () =>
            (await http.GetAsync(new Uri(member.ClientUrl + "/health"))).IsSuccessStatusCode);
        await cluster.WaitUntilReadyAsync();
    }

    [Fact]
    public async Task A_low_soft_limit_does_not_restrict_clients()
    {
        await using var cluster = await StartAsync("ulimit -Sn 256 && ulimit -Hn 4096");

        var scrape = await Scrape.ReadAsync(cluster.Members[0].MetricsUrl);

        Assert.Equal(3584, scrape["raft_server_connections_max{listener=\"client\"}"]);
    }

    private static Task<LocalCluster> StartAsync(string limits) => LocalCluster.StartAsync(ServerProgram.Raft with
    {
        Path = "/bin/sh",
        CreateArguments = member =>
        [
            "-c", $"{limits} && exec \"$0\" \"$@\"", ServerProgram.Raft.Path, $"--listen-metrics-urls={member.MetricsUrl}",
            .. ServerProgram.GetClusterFlags("a", member.DataDirectory, member.ClientUrl, member.PeerUrl, $"a={member.PeerUrl}", "new"),
        ],
    });

    private static async Task<List<TcpClient>> ConnectAsync(string url, int count)
    {
        var connections = Enumerable.Range(0, count).Select(static _ => new TcpClient()).ToList();
        foreach (var connection in connections)
        {
            try
            {
                await connection.ConnectAsync("127.0.0.1", new Uri(url).Port);
            }
            catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
            {
                // The server has rejected the connection already.
            }
        }

        return connections;
    }
}
