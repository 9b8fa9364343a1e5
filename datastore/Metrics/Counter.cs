// SPDX-License-Identifier: Apache-2.0

namespace Raft.Metrics;

/// <summary>A monotonically increasing value that resets when the process restarts.</summary>
public sealed class Counter : ISeries
{
    private long _value;

    public static string Type => "counter";

    public long Value => Interlocked.Read(ref _value);

    public void Add(long amount) => Interlocked.Add(ref _value, amount);

    public void Write(MetricWriter writer, string name, string labels) => writer.Sample(name, labels, Value);
}
