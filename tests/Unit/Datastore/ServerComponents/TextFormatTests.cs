// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;
using Raft.Metrics;

namespace Raft.ServerComponents.Tests;

public sealed class TextFormatTests
{
    private readonly MetricSet _metrics = new();

    [Fact]
    public void A_counter_without_labels_is_exported_as_zero_before_its_first_increment()
    {
        _metrics.Counter("requests_total", "Requests.");

        Assert.Equal("# HELP requests_total Requests.\n# TYPE requests_total counter\nrequests_total 0\n", Text());
    }

    [Fact]
    public void Label_values_are_escaped()
    {
        _metrics.Gauges("files", "Files.", "path", "kind").With("C:\\\"x\"\n", "a").Add(-2);

        Assert.EndsWith("\nfiles{path=\"C:\\\\\\\"x\\\"\\n\",kind=\"a\"} -2\n", Text(), StringComparison.Ordinal);
    }

    [Fact]
    public void Buckets_are_cumulative_and_include_their_upper_bound()
    {
        var seconds = _metrics.Histogram("wait_seconds", "Waits.", [0.5, 1]);
        foreach (var value in new[] { 0.25, 0.5, 0.75, 8 })
        {
            seconds.Record(value);
        }

        Assert.EndsWith(
            """
            wait_seconds_bucket{le="0.5"} 2
            wait_seconds_bucket{le="1"} 3
            wait_seconds_bucket{le="+Inf"} 4
            wait_seconds_sum 9.5
            wait_seconds_count 4

            """,
            Text(), StringComparison.Ordinal);
    }

    [Fact]
    public void Omits_metrics_without_a_value()
    {
        _metrics.ObserveGauge("term", "Term.", static () => null);
        _metrics.ObserveInfo("version", "Version.", "number", static () => "3.5");

        Assert.Equal("# HELP version Version.\n# TYPE version gauge\nversion{number=\"3.5\"} 1\n", Text());
    }

    [Fact]
    public async Task Concurrent_updates_are_not_lost()
    {
        var seconds = _metrics.Histogram("wait_seconds", "Waits.", [1]);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() =>
        {
            for (var i = 0; i < 10_000; i++)
            {
                seconds.Record(2);
            }
        })));

        Assert.EndsWith("wait_seconds_sum 80000\nwait_seconds_count 40000\n", Text(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_bucket_has_the_labels_of_its_histogram_in_any_script()
    {
        var user = new string('€', 1_000);
        _metrics.Histograms("wait_seconds", "Waits.", [], "user").With(user).Record(2);

        Assert.EndsWith(
            $$"""
            wait_seconds_bucket{user="{{user}}",le="+Inf"} 1
            wait_seconds_sum{user="{{user}}"} 2
            wait_seconds_count{user="{{user}}"} 1

            """,
            Text(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_scrape_allocates_nothing_for_each_series()
    {
        const int Series = 1_000;
        var seconds = _metrics.Histograms("wait_seconds", "Waits.", Histogram.Doubling(0.001, 14), "method");
        for (var method = 0; method < Series; method++)
        {
            seconds.With($"{method}").Record(1);
        }

        var output = new ArrayBufferWriter<byte>(2 * Text().Length);
        var before = GC.GetAllocatedBytesForCurrentThread();

        MetricSet.Write(output, _metrics);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * Series);
    }

    private string Text()
    {
        var output = new ArrayBufferWriter<byte>();
        MetricSet.Write(output, _metrics);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }
}
