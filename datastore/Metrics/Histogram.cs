// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Metrics;

/// <summary>Distribution of values over buckets with fixed upper bounds.</summary>
/// <param name="bounds">Inclusive upper bounds in ascending order; the +Inf bucket is implicit.</param>
public sealed class Histogram(IReadOnlyList<double> bounds) : ISeries
{
    private readonly double[] _bounds = [.. bounds];
    private readonly long[] _counts = new long[bounds.Count + 1];
    private double _sum;

    public static string Type => "histogram";

    private string[] BoundTexts => field ??= [.. _bounds.Select(static bound => bound.ToString(CultureInfo.InvariantCulture)), "+Inf"];

    /// <summary>Returns bounds that start at the given value and double with each bucket.</summary>
    public static double[] Doubling(double first, int count) => [.. Enumerable.Range(0, count).Select(power => first * (1L << power))];

    public void Record(double value)
    {
        var bucket = 0;
        while (bucket < _bounds.Length && value > _bounds[bucket])
        {
            bucket++;
        }

        Interlocked.Increment(ref _counts[bucket]);
        var sum = Volatile.Read(ref _sum);
        while (true)
        {
            var current = Interlocked.CompareExchange(ref _sum, sum + value, sum);
            if (current.Equals(sum))
            {
                return;
            }

            sum = current;
        }
    }

    public void Write(MetricWriter writer, string name, string labels)
    {
        long count = 0;
        for (var bucket = 0; bucket < _counts.Length; bucket++)
        {
            count += Interlocked.Read(ref _counts[bucket]); // buckets are cumulative
            writer.Bucket(name, labels, BoundTexts[bucket], count);
        }

        writer.Sample(name, "_sum", labels, Volatile.Read(ref _sum));
        writer.Sample(name, "_count", labels, count);
    }
}
