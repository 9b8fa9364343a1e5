// SPDX-License-Identifier: Apache-2.0

namespace Raft.Metrics;

/// <summary>A value that can increase and decrease.</summary>
public sealed class Gauge : ISeries
{
    private long _value;

    public static string Type => "gauge";

    /// <summary>Adds an amount, which may be negative, to the value.</summary>
    public void Add(long amount) => Interlocked.Add(ref _value, amount);

    public void Write(MetricWriter writer, string name, string labels) => writer.Sample(name, labels, Interlocked.Read(ref _value));
}
