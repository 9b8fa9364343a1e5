// SPDX-License-Identifier: Apache-2.0

using System.Buffers;

namespace Raft.Metrics;

/// <summary>The metrics of one component.</summary>
/// <example>
/// <c>tests/Unit/Datastore/ServerComponents/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// var metrics = new MetricSet();
/// var requests = metrics.Counters("http_requests_total", "Requests by method.", "method");
/// requests.With("GET").Add(1);
/// MetricSet.Write(output, metrics); // the Prometheus text format
/// </code>
/// </example>
public sealed class MetricSet
{
    private readonly List<MetricFamily> _families = [];

    /// <summary>Adds a counter without labels.</summary>
    public Counter Counter(string name, string help) => Counters(name, help).With();

    /// <summary>Adds a counter family with the given label names.</summary>
    public MetricFamily<Counter> Counters(string name, string help, params string[] labels) =>
        Add(name, help, labels, static () => new Counter());

    /// <summary>Adds a gauge family with the given label names.</summary>
    public MetricFamily<Gauge> Gauges(string name, string help, params string[] labels) =>
        Add(name, help, labels, static () => new Gauge());

    /// <summary>Adds a histogram without labels.</summary>
    public Histogram Histogram(string name, string help, double[] bounds) => Histograms(name, help, bounds).With();

    /// <summary>Adds a histogram family with the given label names.</summary>
    public MetricFamily<Histogram> Histograms(string name, string help, double[] bounds, params string[] labels) =>
        Add(name, help, labels, () => new Histogram(bounds));

    /// <summary>Adds a gauge whose value is read on each scrape. It is omitted while <paramref name="read"/> returns null.</summary>
    public void ObserveGauge(string name, string help, Func<double?> read) =>
        _families.Add(new ObservedMetric(name, "gauge", help, () => Unlabeled(read)));

    /// <summary>Adds a gauge family whose series are read on each scrape, so that series can also disappear.</summary>
    public void ObserveGauges(string name, string help, string[] labels, Func<IEnumerable<(string[] LabelValues, double Value)>> read) =>
        _families.Add(new ObservedMetric(
            name, "gauge", help, () => read().Select(series => (LabelFormatter.Format(labels, series.LabelValues), series.Value))));

    /// <summary>
    /// Adds an info metric: a gauge that is always 1 and carries a string in its label. It is omitted while <paramref name="read"/> returns
    /// null.
    /// </summary>
    public void ObserveInfo(string name, string help, string label, Func<string?> read) =>
        _families.Add(
            new ObservedMetric(name, "gauge", help, () => read() is { } text ? [(LabelFormatter.Format([label], [text]), 1)] : []));

    /// <summary>Adds a counter whose value is read on each scrape. It is omitted while <paramref name="read"/> returns null.</summary>
    public void ObserveCounter(string name, string help, Func<double?> read) =>
        _families.Add(new ObservedMetric(name, "counter", help, () => Unlabeled(read)));

    /// <summary>Adds a counter family whose series are read on each scrape.</summary>
    public void ObserveCounters(string name, string help, string[] labels, Func<IEnumerable<(string[] LabelValues, double Value)>> read) =>
        _families.Add(new ObservedMetric(
            name, "counter", help, () => read().Select(series => (LabelFormatter.Format(labels, series.LabelValues), series.Value))));

    /// <summary>Writes the metrics of several sets in the Prometheus text format, ordered by name.</summary>
    public static void Write(IBufferWriter<byte> output, params IEnumerable<MetricSet> sets)
    {
        var writer = new MetricWriter(output);
        foreach (var family in sets.SelectMany(static set => set._families).OrderBy(static family => family.Name, StringComparer.Ordinal))
        {
            family.Write(writer);
        }
    }

    private static (string Labels, double Value)[] Unlabeled(Func<double?> read) => read() is { } value ? [("", value)] : [];

    private MetricFamily<T> Add<T>(string name, string help, string[] labels, Func<T> create)
        where T : ISeries
    {
        var family = new MetricFamily<T>(name, help, labels, create);
        _families.Add(family);
        return family;
    }
}
