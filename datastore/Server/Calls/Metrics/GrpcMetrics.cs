// SPDX-License-Identifier: Apache-2.0

using System.Collections.Frozen;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Raft.Metrics;
using Raft.Server.Calls.Methods;

namespace Raft.Server.Calls.Metrics;

/// <summary>
/// Metrics for client gRPC calls, with the same names, labels and buckets as in etcd (<c>go-grpc-prometheus</c>). All series are created up
/// front, because <c>rate()</c> misses the first increment of a new series. Cardinality is bounded: calls to unknown methods and calls
/// between members are not counted.
/// </summary>
internal sealed class GrpcMetrics
{
    private static readonly double[] SecondsBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    private static readonly string[] MethodLabels = ["grpc_method", "grpc_service", "grpc_type"];

    private readonly MetricSet _all = new();
    private readonly Lazy<FrozenDictionary<IMethod, MethodMetrics>> _methods;

    /// <param name="endpoints">The endpoint source. It is read lazily, because the endpoints may not all be registered yet.</param>
    public GrpcMetrics(EndpointDataSource endpoints)
    {
        Started = _all.Counters("grpc_server_started_total", "RPCs started on the server.", MethodLabels);
        Handled = _all.Counters(
            "grpc_server_handled_total", "RPCs completed on the server, by status code.", ["grpc_code", .. MethodLabels]);
        HandlingSeconds = _all.Histograms(
            "grpc_server_handling_seconds", "Duration of the RPCs that the server has handled.", SecondsBounds, MethodLabels);
        MessagesReceived = _all.Counters("grpc_server_msg_received_total", "Messages received from clients.", MethodLabels);
        MessagesSent = _all.Counters("grpc_server_msg_sent_total", "Messages sent to clients.", MethodLabels);
        ReceivedBytes = _all.Counter("etcd_network_client_grpc_received_bytes_total", "Message bytes received from gRPC clients.");
        SentBytes = _all.Counter("etcd_network_client_grpc_sent_bytes_total", "Message bytes sent to gRPC clients.");
        RequestSeconds = _all.Histograms(
            "etcd_server_request_duration_seconds", "Duration of reads and writes, by type and success.", Histogram.Doubling(0.001, 14),
            "success", "type");
        RangeSeconds = _all.Histograms(
            "etcd_server_range_duration_seconds", "Time that range requests spend reading the store, by success.",
            Histogram.Doubling(0.0001, 20), "success");
        var requests = _all.Counters(
            "etcd_server_client_requests_total", "Calls by type and by the client's API version.", "client_api_version", "type");
        (UnaryClients, StreamClients) = (new(requests, "unary"), new(requests, "stream"));
        _methods = new(() => endpoints.Endpoints
            .Where(static endpoint => endpoint.Metadata.GetMetadata<MethodPolicy>() is { Access: not Access.Peer })
            .Select(static endpoint => endpoint.Metadata.GetRequiredMetadata<GrpcMethodMetadata>().Method)
            .ToFrozenDictionary(static method => method, method => new MethodMetrics(this, method)));
    }

    public MetricFamily<Counter> Started { get; }

    public MetricFamily<Counter> Handled { get; }

    public MetricFamily<Histogram> HandlingSeconds { get; }

    public MetricFamily<Counter> MessagesReceived { get; }

    public MetricFamily<Counter> MessagesSent { get; }

    public Counter ReceivedBytes { get; }

    public Counter SentBytes { get; }

    public MetricFamily<Histogram> RequestSeconds { get; }

    public MetricFamily<Histogram> RangeSeconds { get; }

    public ClientVersions UnaryClients { get; }

    public ClientVersions StreamClients { get; }

    /// <summary>All gRPC metrics, with a series for each method.</summary>
    public MetricSet All
    {
        get
        {
            _ = _methods.Value;
            return _all;
        }
    }

    /// <summary>Returns the metrics of the requested method, or null if its calls are not counted.</summary>
    public MethodMetrics? Find(HttpContext context) => Find(context.GetEndpoint());

    public MethodMetrics? Find(Endpoint? endpoint) =>
        endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>() is { } metadata ? _methods.Value.GetValueOrDefault(metadata.Method) : null;
}
