// SPDX-License-Identifier: Apache-2.0

namespace Raft.Metrics;

/// <summary>A single-series metric whose value is read on each scrape.</summary>
internal sealed class ObservedMetric(string name, string type, string help, Func<(string Labels, double Value)?> read) : MetricFamily(name)
{
    internal override void Write(MetricWriter writer)
    {
        if (read() is var (labels, value))
        {
            writer.Header(Name, type, help);
            writer.Sample(Name, labels, value);
        }
    }
}
