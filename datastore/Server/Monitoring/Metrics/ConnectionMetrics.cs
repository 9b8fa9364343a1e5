// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.Metrics;
using System.Globalization;
using Raft.Metrics;

namespace Raft.Server.Monitoring.Metrics;

/// <summary>Exports Kestrel's instruments for connections.</summary>
internal sealed class ConnectionMetrics : IDisposable
{
    private static readonly string[] Endpoint = ["network.transport", "network.type", "server.address", "server.port"];

    private readonly Dictionary<string, (string[] Tags, Action<string[], double> Record)> _instruments = [];
    private readonly MeterListener _listener = new();

    public ConnectionMetrics(IMeterFactory meters)
    {
        AddGauge("kestrel.active_connections", "Open connections.");
        AddGauge("kestrel.queued_connections", "Connections that wait to be served.");
        AddGauge("kestrel.active_tls_handshakes", "TLS handshakes in progress.");
        AddDuration(
            "kestrel.connection.duration", "Duration of closed connections.",
            [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60, 120, 300],
            [.. Endpoint, "network.protocol.name", "network.protocol.version", "tls.protocol.version", "error.type"]);
        AddDuration(
            "kestrel.tls_handshake.duration", "Duration of TLS handshakes.",
            [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
            [.. Endpoint, "tls.protocol.version", "error.type"]);

        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == meters && _instruments.ContainsKey(instrument.Name))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.Start();
    }

    public MetricSet All { get; } = new();

    public void Dispose() => _listener.Dispose();

    private static string ToPrometheus(string name) => name.Replace('.', '_');

    private void AddGauge(string instrument, string help)
    {
        var gauges = All.Gauges(ToPrometheus(instrument), help, [.. Endpoint.Select(ToPrometheus)]);
        _instruments.Add(instrument, (Endpoint, (labels, change) => gauges.With(labels).Add((long)change)));
    }

    private void AddDuration(string instrument, string help, double[] bounds, string[] tags)
    {
        var histograms = All.Histograms($"{ToPrometheus(instrument)}_seconds", help, bounds, [.. tags.Select(ToPrometheus)]);
        _instruments.Add(instrument, (tags, (labels, seconds) => histograms.With(labels).Record(seconds)));
    }

    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var (names, record) = _instruments[instrument.Name];
        var labels = Array.ConvertAll(names, static _ => "");
        foreach (var (name, tag) in tags)
        {
            if (Array.IndexOf(names, name) is >= 0 and var index)
            {
                labels[index] = Convert.ToString(tag, CultureInfo.InvariantCulture) ?? "";
            }
        }

        record(labels, value);
    }
}
