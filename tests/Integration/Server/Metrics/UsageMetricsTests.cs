// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Metrics;

namespace Raft.Server.Tests.Metrics;

/// <summary>Tests the metrics for keys, client versions, request types, ranges, watches and feature gates.</summary>
public sealed class UsageMetricsTests
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");
    private static readonly ByteString End = ByteString.CopyFrom(0);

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

    [Fact]
    public async Task Each_range_that_reads_the_store_records_its_duration()
    {
        const string Name = "etcd_server_range_duration_seconds";
        await using var server = await InProcessServer.StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        var list = new RangeRequest { Key = Key, RangeEnd = End };
        await kv.PutAsync(new() { Key = Key });

        await kv.RangeAsync(new() { Key = Key });
        await kv.RangeAsync(list);
        using var stream = kv.RangeStream(list);
        await stream.ResponseStream.ReadAllAsync().ToListAsync();
        await Assert.ThrowsAsync<RpcException>(() => kv.RangeAsync(new() { Key = Key, Revision = 100 }).ResponseAsync);
        await Assert.ThrowsAsync<RpcException>(() => kv.RangeAsync(new()).ResponseAsync); // is invalid, and reads nothing

        var metrics = await ScrapeWhenAsync(server, $"{Name}_count{{success=\"true\"}}", atLeast: 3);
        Assert.Equal((3, 1), (metrics[$"{Name}_count{{success=\"true\"}}"], metrics[$"{Name}_count{{success=\"false\"}}"]));
        Assert.True(metrics[$"{Name}_sum{{success=\"true\"}}"] > 0);
    }

    [Fact]
    public async Task A_watch_stream_records_the_durations_of_its_responses()
    {
        const string Loop = "etcd_debugging_server_watch_send_loop";
        await using var server = await InProcessServer.StartAsync("--watch-progress-notify-interval=100ms");
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(new() { Key = Key });
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("other") });
        using var watch = new Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key, RangeEnd = End, ProgressNotify = true } });
        Assert.True(await watch.ResponseStream.MoveNext());

        Assert.Equal(2, (await kv.DeleteRangeAsync(new() { Key = Key, RangeEnd = End })).Deleted);

        await ScrapeWhenAsync(server, $"{Loop}_progress_duration_seconds_count", atLeast: 1);
        var metrics = await ScrapeWhenAsync(server, $"{Loop}_watch_stream_duration_per_event_seconds_count", atLeast: 1);
        var perEvent = metrics[$"{Loop}_watch_stream_duration_per_event_seconds_sum"];
        Assert.Equal(1, metrics[$"{Loop}_watch_stream_duration_seconds_count"]);
        Assert.True(perEvent > 0);
        Assert.Equal(2 * perEvent, metrics[$"{Loop}_watch_stream_duration_seconds_sum"]);
        Assert.True(metrics[$"{Loop}_control_stream_duration_seconds_count"] >= 1);
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public async Task A_feature_gate_is_reported_with_its_value(string value, double expected)
    {
        await using var server = await InProcessServer.StartAsync($"--feature-gates=InitialCorruptCheck={value}");

        var metrics = await Scrape.ReadAsync(server.ClientUrl);
        Assert.Equal(expected, metrics.Samples["""etcd_server_feature_enabled{name="InitialCorruptCheck",stage="ALPHA"}"""]);
    }

    /// <summary>A member can record a response after the client has received it.</summary>
    private static async Task<Scrape> ScrapeWhenAsync(InProcessServer server, string series, double atLeast)
    {
        await Until.TrueAsync($"{series} is at least {atLeast}", async () => (await Scrape.ReadAsync(server.ClientUrl))[series] >= atLeast);
        return await Scrape.ReadAsync(server.ClientUrl);
    }
}
