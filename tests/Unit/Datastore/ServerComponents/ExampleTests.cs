// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;
using Raft.Metrics;

namespace Raft.ServerComponents.Tests;

/// <summary>Compiles and runs the example in the documentation of <see cref="MetricSet"/>.</summary>
public sealed class ExampleTests
{
    [Fact]
    public void A_counter_appears_in_the_output()
    {
        var output = new ArrayBufferWriter<byte>();

        var metrics = new MetricSet();
        var requests = metrics.Counters("http_requests_total", "Requests by method.", "method");
        requests.With("GET").Add(1);
        MetricSet.Write(output, metrics); // the Prometheus text format

        Assert.EndsWith("http_requests_total{method=\"GET\"} 1\n", Encoding.UTF8.GetString(output.WrittenSpan), StringComparison.Ordinal);
    }

    [Fact]
    public void The_documented_example_matches_the_test_code() =>
        DocumentationExample.AssertTested("datastore/Metrics/MetricSet.cs", "tests/Unit/Datastore/ServerComponents/ExampleTests.cs");
}
