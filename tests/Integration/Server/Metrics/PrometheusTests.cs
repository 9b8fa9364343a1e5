// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Metrics;

/// <summary>
/// Verifies that etcd's dashboard and alerts work with this server. The queries come from the mixin that the etcd project publishes
/// (etcd-io/etcd, contrib/mixin), with its default selector.
/// </summary>
[Trait("Needs", "programs")]
public sealed class PrometheusTests
{
    private const string Of = "job=~\".*etcd.*\", cluster=\"sample\"";
    private const string Failures =
        "grpc_code=~\"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded\"";

    private static readonly string[] DashboardQueries =
    [
        $"sum(etcd_server_has_leader{{{Of}}})",
        $"sum(rate(grpc_server_started_total{{{Of}, grpc_type=\"unary\"}}[5s]))",
        $"sum(rate(grpc_server_handled_total{{{Of}, grpc_type=\"unary\", {Failures}}}[5s])) > 0", // the workload includes such failures
        OpenStreams("etcdserverpb.Watch"),
        OpenStreams("etcdserverpb.Lease"),
        $"etcd_mvcc_db_total_size_in_bytes{{{Of}}}",
        Percentile("etcd_disk_wal_fsync_duration_seconds"),
        Percentile("etcd_disk_backend_commit_duration_seconds"),
        $"process_resident_memory_bytes{{{Of}}}",
        $"rate(etcd_network_client_grpc_received_bytes_total{{{Of}}}[5s])",
        $"rate(etcd_network_client_grpc_sent_bytes_total{{{Of}}}[5s])",
        $"sum by (instance) (rate(etcd_network_peer_received_bytes_total{{{Of}}}[5s]))",
        $"sum by (instance) (rate(etcd_network_peer_sent_bytes_total{{{Of}}}[5s]))",
        $"changes(etcd_server_leader_changes_seen_total{{{Of}}}[1d])",
        Percentile("etcd_network_peer_round_trip_time_seconds"),
    ];

    private static readonly string[] AlertSelectors =
    [
        $"up{{{Of}}}",
        $"etcd_network_peer_sent_failures_total{{{Of}}}",
        $"etcd_server_has_leader{{{Of}}}",
        $"etcd_server_leader_changes_seen_total{{{Of}}}",
        $"grpc_server_handled_total{{{Of}, {Failures}}}",
        $"grpc_server_handled_total{{{Of}}}",
        $"grpc_server_handling_seconds_bucket{{{Of}, grpc_method!=\"Defragment\", grpc_type=\"unary\"}}",
        $"etcd_network_peer_round_trip_time_seconds_bucket{{{Of}}}",
        $"etcd_server_proposals_failed_total{{{Of}}}",
        $"etcd_disk_wal_fsync_duration_seconds_bucket{{{Of}}}",
        $"etcd_disk_backend_commit_duration_seconds_bucket{{{Of}}}",
        $"etcd_mvcc_db_total_size_in_bytes{{{Of}}}",
        $"etcd_mvcc_db_total_size_in_use_in_bytes{{{Of}}}",
        $"etcd_server_quota_backend_bytes{{{Of}}}",
    ];

    [Fact]
    public async Task Every_etcd_dashboard_query_and_alert_selector_returns_a_series()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var labels = new Dictionary<string, string> { ["job"] = "my-etcd", ["cluster"] = "sample" };
        await using var prometheus = Prometheus.Start(cluster.Members.Select(member => new PrometheusTarget(member.MetricsUrl, labels)));
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var load = SendRequestsAsync(new(channel), new(channel), enough.Token);

        var missing = await prometheus.FindEmptyAsync([.. DashboardQueries, .. AlertSelectors], TimeSpan.FromSeconds(30));

        await enough.CancelAsync();
        await load;
        Assert.Empty(missing);
    }

    private static string Percentile(string histogram) =>
        $"histogram_quantile(0.99, sum by (instance, le) (rate({histogram}_bucket{{{Of}}}[5s])))";

    private static string OpenStreams(string service)
    {
        var selector = $"{{{Of}, grpc_service=\"{service}\", grpc_type=\"bidi_stream\"}}";
        return $"sum(grpc_server_started_total{selector}) - sum(grpc_server_handled_total{selector})";
    }

    /// <summary>Sends writes, reads, and requests that fail with a status code that the failed-requests alert counts.</summary>
    private static async Task SendRequestsAsync(KV.KVClient kv, Lease.LeaseClient leases, CancellationToken enough)
    {
        var key = ByteString.CopyFromUtf8("key");
        var lease = new LeaseGrantRequest { ID = 7, TTL = 600 };
        await leases.LeaseGrantAsync(lease, cancellationToken: CancellationToken.None);
        while (!enough.IsCancellationRequested)
        {
            await kv.PutAsync(new() { Key = key }, cancellationToken: CancellationToken.None);
            await kv.RangeAsync(new() { Key = key }, cancellationToken: CancellationToken.None);
            var failure = await Assert.ThrowsAsync<RpcException>(
                () => leases.LeaseGrantAsync(lease, cancellationToken: CancellationToken.None).ResponseAsync);
            Assert.Equal(StatusCode.FailedPrecondition, failure.StatusCode); // the lease already exists
        }
    }
}
