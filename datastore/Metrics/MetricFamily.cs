// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;

namespace Raft.Metrics;

/// <summary>The value of a metric for one combination of label values.</summary>
public interface ISeries
{
    /// <summary>The metric type, as written in the TYPE line.</summary>
    static abstract string Type { get; }

    void Write(MetricWriter writer, string name, string labels);
}

public abstract class MetricFamily
{
    private protected MetricFamily(string name) => Name = name;

    public string Name { get; }

    internal abstract void Write(MetricWriter writer);
}

/// <summary>A metric whose values are recorded when events occur.</summary>
/// <typeparam name="T">Type of the series.</typeparam>
public sealed class MetricFamily<T> : MetricFamily
    where T : ISeries
{
    private readonly ConcurrentDictionary<string, T> _series = new();
    private readonly Func<string, T> _create;
    private readonly string _help;
    private readonly string[] _labels;

    internal MetricFamily(string name, string help, string[] labels, Func<T> create)
        : base(name) => (_help, _labels, _create) = (help, labels, _ => create());

    /// <summary>
    /// Returns the series with these label values, creating it with a value of 0 if necessary. Hot paths should cache the result. Series
    /// stay until they are removed, so label values must not be client-controlled.
    /// </summary>
    public T With(params ReadOnlySpan<string> values) => _series.GetOrAdd(LabelFormatter.Format(_labels, values), _create);

    /// <summary>Stops reporting a series. Later changes to a cached one have no effect.</summary>
    public void Remove(params ReadOnlySpan<string> values) => _series.TryRemove(LabelFormatter.Format(_labels, values), out _);

    internal override void Write(MetricWriter writer)
    {
        writer.Header(Name, T.Type, _help);
        foreach (var (labels, series) in _series)
        {
            series.Write(writer, Name, labels);
        }
    }
}
