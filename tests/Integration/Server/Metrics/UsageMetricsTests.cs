// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Metrics;

namespace Raft.Server.Tests.Metrics;

/// <summary>Tests the metrics for keys, client versions and request types.</summary>
public sealed class UsageMetricsTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    [Fact]
    public async Task A_restarted_member_reports_the_number_of_its_keys()
    {
        const string Keys = "etcd_debugging_mvcc_keys_total";
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        await new KV.KVClient(cluster.GetChannel(member)).PutAsync(new() { Key = Key });

        // Flush the store. Otherwise, the member would count the key when it replays the log.
        await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).DefragmentAsync(new());
        await member.Process!.KillAsync();
        cluster.Restart(member);

        await LocalCluster.WaitUntilAsync(
            "the keys are counted", member, async () => (await Scrape.ReadAsync(member.MetricsUrl)).Samples.ContainsKey(Keys));
        Assert.Equal(1, (await Scrape.ReadAsync(member.MetricsUrl))[Keys]);
    }

    [Fact]
    public async Task Calls_are_counted_for_a_limited_number_of_client_versions()
    {
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        string[] versions = ["3.5", "x", new('1', 17), .. Enumerable.Range(0, ClientVersions.VersionsMax).Select(i => $"4.{i}"), "3.5"];
        foreach (var version in versions)
        {
            await new KV.KVClient(channel).RangeAsync(new() { Key = Key }, new Metadata { { "client-api-version", version } });
        }

        var metrics = await Scrape.ReadAsync(server.ClientUrl);
        Assert.Equal(2, metrics["""etcd_server_client_requests_total{client_api_version="3.5",type="unary"}"""]);
        Assert.Equal(3, metrics["""etcd_server_client_requests_total{client_api_version="unknown",type="unary"}"""]);
    }

    [Fact]
    public async Task Durations_are_recorded_by_request_type_and_success()
    {
        const string Count = "etcd_server_request_duration_seconds_count";
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(new() { Key = Key });
        await kv.CompactAsync(new() { Revision = 2 });
        await Assert.ThrowsAsync<RpcException>(() => kv.RangeAsync(new() { Key = Key, Revision = 1 }).ResponseAsync);
        await new Auth.AuthClient(channel).RoleAddAsync(new() { Name = "app" });

        var recorded = (await Scrape.ReadAsync(server.ClientUrl)).Samples
            .Where(static sample => sample.Value > 0 && sample.Key.StartsWith(Count, StringComparison.Ordinal))
            .Select(static sample => $"{sample.Key[Count.Length..]} {sample.Value}");
        Assert.Equal(
            [
                """{success="false",type="Range"} 1""", """{success="true",type="AuthRoleAdd"} 1""",
                """{success="true",type="Compaction"} 1""", """{success="true",type="Put"} 1""",
            ],
            recorded.Order(StringComparer.Ordinal));
    }
}
