// SPDX-License-Identifier: Apache-2.0

namespace Raft.Metrics;

/// <summary>A metric whose series are read on each scrape. It is omitted while it has no series.</summary>
internal sealed class ObservedMetric(string name, string type, string help, Func<IEnumerable<(string Labels, double Value)>> read)
    : MetricFamily(name)
{
    internal override void Write(MetricWriter writer)
    {
        foreach (var (index, (labels, value)) in read().Index())
        {
            if (index == 0)
            {
                writer.Header(Name, type, help);
            }

            writer.Sample(Name, labels, value);
        }
    }
}
