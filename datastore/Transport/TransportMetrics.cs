// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Metrics;

namespace Raft.Transport;

/// <summary>Peer connection metrics, with etcd's names and labels.</summary>
public static class TransportMetrics
{
    /// <summary>All transport metrics.</summary>
    public static MetricSet All { get; } = new();

    internal static readonly MetricFamily<Counter> SentBytes = All.Counters(
        "etcd_network_peer_sent_bytes_total", "Bytes sent to peers.", "To");

    internal static readonly MetricFamily<Counter> ReceivedBytes = All.Counters(
        "etcd_network_peer_received_bytes_total", "Bytes received from peers.", "From");

    internal static readonly MetricFamily<Counter> SendFailures = All.Counters(
        "etcd_network_peer_sent_failures_total", "Messages to peers that were dropped or could not be sent.", "To");

    internal static readonly MetricFamily<Counter> ReceiveFailures = All.Counters(
        "etcd_network_peer_received_failures_total", "Incoming peer connections that were rejected.", "From");

    internal static readonly MetricFamily<Gauge> ActivePeers = All.Gauges(
        "etcd_network_active_peers", "Open connections to peers.", "Local", "Remote");

    internal static readonly MetricFamily<Counter> SnapshotsSent = All.Counters(
        "etcd_network_snapshot_send_success", "Snapshots sent.", "To");

    internal static readonly MetricFamily<Counter> SnapshotsFailed = All.Counters(
        "etcd_network_snapshot_send_failures", "Snapshots that could not be sent.", "To");

    internal static readonly MetricFamily<Counter> SnapshotsReceived = All.Counters(
        "etcd_network_snapshot_receive_success", "Snapshots received.", "From");

    internal static readonly MetricFamily<Histogram> RoundTripSeconds = All.Histograms(
        "etcd_network_peer_round_trip_time_seconds", "Time from a heartbeat to its response.", Histogram.Doubling(0.0001, 16), "To");

    /// <summary>Initializes a peer's series to 0, because <c>rate()</c> would otherwise miss the first increment.</summary>
    internal static void AddPeer(MemberId peer)
    {
        _ = SentBytes.With(peer);
        _ = ReceivedBytes.With(peer);
        _ = SendFailures.With(peer);
        _ = ReceiveFailures.With(peer);
        _ = RoundTripSeconds.With(peer);
    }

    /// <summary>Removes the series of a member that has left the cluster, which would otherwise look disconnected.</summary>
    internal static void RemovePeer(MemberId self, MemberId peer)
    {
        MetricFamily<Counter>[] counters =
            [SentBytes, ReceivedBytes, SendFailures, ReceiveFailures, SnapshotsSent, SnapshotsFailed, SnapshotsReceived];
        foreach (var family in counters)
        {
            family.Remove(peer.ToString());
        }

        RoundTripSeconds.Remove(peer.ToString());
        ActivePeers.Remove(self.ToString(), peer.ToString());
    }

    internal static T With<T>(this MetricFamily<T> family, MemberId peer)
        where T : ISeries => family.With(peer.ToString());
}
