// SPDX-License-Identifier: Apache-2.0

using System.IO.Enumeration;
using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Metrics;

/// <summary>
/// Verifies that the metrics used by etcd's published dashboards and alerts have the same names, types and labels as in etcd, and
/// that the same workload produces the same numbers of calls, messages and operations.
/// </summary>
[Trait("Needs", "programs")]
public sealed partial class EtcdParityTests
{
    /// <summary>Metrics whose labels have the same values on both servers.</summary>
    private static readonly string[] WithEqualLabels =
    [
        "grpc_server_started_total", "grpc_server_handled_total", "grpc_server_handling_seconds", "grpc_server_msg_received_total",
        "grpc_server_msg_sent_total", "etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
        "etcd_mvcc_range_total", "etcd_mvcc_put_total", "etcd_mvcc_delete_total", "etcd_mvcc_txn_total",
        "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes",
        "etcd_server_has_leader", "etcd_server_is_leader", "etcd_server_is_learner", "etcd_server_leader_changes_seen_total",
        "etcd_server_proposals_applied_total", "etcd_server_proposals_committed_total", "etcd_server_proposals_failed_total",
        "etcd_server_proposals_pending", "etcd_server_quota_backend_bytes",
        "etcd_disk_wal_fsync_duration_seconds", "etcd_disk_backend_commit_duration_seconds", "etcd_disk_backend_snapshot_duration_seconds",
        "etcd_debugging_mvcc_current_revision", "etcd_debugging_mvcc_compact_revision", "etcd_debugging_mvcc_events_total",
        "etcd_debugging_mvcc_watcher_total", "etcd_debugging_mvcc_slow_watcher_total", "etcd_debugging_mvcc_watch_stream_total",
        "process_cpu_seconds_total", "process_start_time_seconds", "process_resident_memory_bytes", "process_virtual_memory_bytes",
        "process_open_fds", "process_max_fds", "etcd_debugging_mvcc_keys_total", "etcd_server_client_requests_total",
        "etcd_server_slow_apply_total", "etcd_debugging_mvcc_pending_events_total", "etcd_server_health_success", "os_fd_used",
        "etcd_debugging_lease_granted_total", "etcd_disk_defrag_inflight", "etcd_debugging_auth_revision",
    ];

    /// <summary>Metrics whose label values differ between servers, because they contain member IDs or the server version.</summary>
    private static readonly string[] WithOwnLabels =
    [
        "etcd_server_version", "etcd_server_id", "etcd_network_active_peers", "etcd_network_peer_sent_bytes_total",
        "etcd_network_peer_received_bytes_total", "etcd_network_peer_round_trip_time_seconds", "etcd_cluster_version",
    ];

    /// <summary>Metrics that etcd 3.5 lacks, and whose labels have the same values on both servers.</summary>
    private static readonly string[] OfEtcd37 =
    [
        "etcd_server_range_duration_seconds", "etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds",
        "etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds",
        "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds",
        "etcd_debugging_server_watch_send_loop_progress_duration_seconds",
    ];

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metrics_match_etcd_for_the_same_workload()
    {
        var starting = LocalCluster.StartAsync(ServerProgram.Etcd.With("--metrics=extensive"), size: 2);
        await using var ours = await LocalCluster.StartAsync(2);
        await using var etcd = await starting;

        var actual = await ScrapeUnderLoadAsync(ours.Members[0].ClientUrl);
        var expected = await ScrapeUnderLoadAsync(etcd.Members[0].ClientUrl);

        string[] equal = [.. WithEqualLabels, .. EtcdRelease.IsAtLeast(3, 7) ? OfEtcd37 : []];
        Assert.All(
            equal.Concat(WithOwnLabels),
            metric => Assert.Equal((metric, expected.Types[metric]), (metric, actual.Types.GetValueOrDefault(metric))));
        Assert.All(equal, metric => Assert.Empty(expected.SeriesOf(metric).Where(IsEtcdSeries).Except(actual.SeriesOf(metric))));
        Assert.All(WithOwnLabels, metric => Assert.Equal(Names(expected, metric), Names(actual, metric)));
        Assert.Equal(Counts(expected), Counts(actual));
        Assert.Equal(1, actual["etcd_debugging_lease_granted_total"]);
        var absent = (await File.ReadAllTextAsync(Repository.Find("docs/reference/metrics.md"), Stop)).Split("are absent:")[1].Split('`');
        Assert.All(
            expected.Types.Keys.Except(actual.Types.Keys),
            metric => Assert.Contains(absent, pattern => FileSystemName.MatchesSimpleExpression(pattern, metric)));
        const string Sent = "etcd_network_client_grpc_sent_bytes_total"; // depends on the IDs in the headers
        Assert.InRange(actual[Sent], expected[Sent] * 0.9, expected[Sent] * 1.1);
    }

    /// <summary>Sends a fixed set of requests to a server, and returns its metrics once all requests have been counted.</summary>
    private static async Task<Scrape> ScrapeUnderLoadAsync(string url)
    {
        using var channel = GrpcChannel.ForAddress(url);
        var kv = new KV.KVClient(channel);
        var leases = new Lease.LeaseClient(channel);
        using (var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Stop))
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, Stop);
            Assert.True(await watch.ResponseStream.MoveNext(Stop));
            await kv.PutAsync(new() { Key = Key, Value = Key }, cancellationToken: Stop);
            Assert.True(await watch.ResponseStream.MoveNext(Stop));
        }

        await kv.RangeAsync(new() { Key = Key }, cancellationToken: Stop);
        await kv.TxnAsync(
            new()
            {
                Success = { new RequestOp { RequestPut = new() { Key = Key } }, new RequestOp { RequestRange = new() { Key = Key } } },
            },
            cancellationToken: Stop);
        await kv.DeleteRangeAsync(new() { Key = Key }, cancellationToken: Stop);
        await FailAsync(StatusCode.InvalidArgument, kv.RangeAsync(new(), cancellationToken: Stop));
        await FailAsync(StatusCode.NotFound, kv.PutAsync(new() { Key = Key, Lease = 8 }, cancellationToken: Stop));
        await FailAsync(StatusCode.OutOfRange, kv.RangeAsync(new() { Key = Key, Revision = 100 }, cancellationToken: Stop));
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, cancellationToken: Stop);
        using (var renewals = leases.LeaseKeepAlive(cancellationToken: Stop))
        {
            await renewals.RequestStream.WriteAsync(new() { ID = 7 }, Stop);
            Assert.True(await renewals.ResponseStream.MoveNext(Stop));
            await renewals.RequestStream.CompleteAsync();
            Assert.False(await renewals.ResponseStream.MoveNext(Stop));
        }

        using var http = new HttpClient();
        foreach (var (path, json) in new[] { ("put", """{"key":"a2V5"}"""), ("range", "{}"), ("put", """{"key":""") })
        {
            using var response = await http.PostAsync(new Uri($"{url}/v3/kv/{path}"), new StringContent(json, Encoding.UTF8), Stop);
        }

        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (true)
        {
            var metrics = await Scrape.ReadAsync(url);
            var hasPinged = metrics.Types.ContainsKey("etcd_network_peer_round_trip_time_seconds"); // etcd delays its first ping
            if (hasPinged && Sum(metrics, "grpc_server_started_total").Equals(Sum(metrics, "grpc_server_handled_total")))
            {
                return metrics;
            }

            await pause.WaitForNextTickAsync(Stop);
        }
    }

    private static async Task FailAsync<T>(StatusCode code, AsyncUnaryCall<T> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);

    /// <summary>Whether <c>grpc.health.v1.Health/List</c> exists depends on the gRPC library that etcd was built with.</summary>
    private static bool IsEtcdSeries(string series) =>
        !series.Contains("grpc_method=\"List\",grpc_service=\"grpc.health.v1.Health\"", StringComparison.Ordinal);

    private static double Sum(Scrape metrics, string metric) => metrics.SeriesOf(metric).Sum(series => metrics[series]);

    private static IEnumerable<string> Names(Scrape metrics, string metric) =>
        metrics.SeriesOf(metric).Select(static series => LabelValue().Replace(series, "")).Distinct().Order(StringComparer.Ordinal);

    /// <summary>
    /// Returns the counters that depend only on the workload. This excludes response sizes, which depend on IDs, and the range count, which
    /// includes etcd's own health checks.
    /// </summary>
    private static IEnumerable<string> Counts(Scrape metrics) => metrics.Samples
        .Where(static sample => sample.Value > 0 && Counted().IsMatch(sample.Key))
        .Where(static sample => !EtcdRelease.IsAtLeast(3, 6) || !CountedDifferently().IsMatch(sample.Key))
        .Select(static sample => $"{sample.Key} {sample.Value}")
        .Order(StringComparer.Ordinal);

    /// <summary>From 3.6 on, etcd counts the end of a request stream and the error of a unary call as messages.</summary>
    [GeneratedRegex("^grpc_server_msg_(received_total.*bidi_stream|sent_total.*unary)")]
    private static partial Regex CountedDifferently();

    [GeneratedRegex("(?<=(To|From|Local|Remote|server_id|server_version|cluster_version)=\")[^\"]*")]
    private static partial Regex LabelValue();

    [GeneratedRegex(
        "^(grpc_server_(started_total|handled_total|msg_.*_total|handling_seconds_count)|etcd_network_client_grpc_received_bytes_total|etcd_mvcc_(put|delete|txn)_total|etcd_server_client_requests_total|etcd_debugging_mvcc_keys_total)")]
    private static partial Regex Counted();
}
