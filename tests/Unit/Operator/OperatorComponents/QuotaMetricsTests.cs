// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;
using Raft.Metrics;
using Raft.Operator.Host.Metrics;

namespace Raft.OperatorComponents.Tests;

public sealed class QuotaMetricsTests
{
    [Fact]
    public void Exports_the_series_of_the_alert_without_the_prefix_until_the_quota_is_gone()
    {
        var set = new MetricSet();
        var metrics = new ClusterMetrics(set, () => true);

        metrics.UpdateQuotas(new("x", "db"), [("a", new(new("/secret/", Keys: 100), IsManaged: true, Bytes: 7, Keys: 81)), ("b", null)]);

        Assert.Equal(
            [
                """raft_quota_hard{namespace="x",cluster="db",quota="a",resource="keys"} 100""",
                """raft_quota_used{namespace="x",cluster="db",quota="a",resource="bytes"} 7""",
                """raft_quota_used{namespace="x",cluster="db",quota="a",resource="keys"} 81""",
            ],
            Scrape());
        metrics.UpdateQuotas(new("x", "db"), []);
        Assert.Empty(Scrape());

        IEnumerable<string> Scrape()
        {
            var output = new ArrayBufferWriter<byte>();
            MetricSet.Write(output, set);
            return Encoding.UTF8.GetString(output.WrittenSpan).Split('\n')
                .Where(line => line.StartsWith("raft_quota", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        }
    }
}
