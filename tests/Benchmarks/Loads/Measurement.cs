// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Loads;

/// <summary>The resources used during a measurement.</summary>
/// <param name="Time">The duration.</param>
/// <param name="Before">The members' resource usage at the start.</param>
/// <param name="After">The members' resource usage at the end.</param>
/// <param name="GeneratorCpu">The CPU time of the load generator.</param>
/// <param name="WrittenBytes">The number of bytes written to the disk, or null if it is unknown.</param>
internal sealed record ResourceSample(
    TimeSpan Time, IReadOnlyList<Usage> Before, IReadOnlyList<Usage> After, TimeSpan GeneratorCpu, long? WrittenBytes);

/// <summary>The results of a workload in one round.</summary>
internal sealed record Measurement(LatencyHistogram Latencies, ResourceSample Resources, int Failures)
{
    public string? FirstFailure { get; init; }

    /// <summary>The longest time without a successful response to any client.</summary>
    public double LongestPauseMs { get; init; }

    public double PerSecond => Latencies.Count / Resources.Time.TotalSeconds;

    public double MedianMs => Latencies.Percentile(0.5).TotalMilliseconds;

    public double P99Ms => Latencies.Percentile(0.99).TotalMilliseconds;

    public double P999Ms => Latencies.Percentile(0.999).TotalMilliseconds;

    /// <summary>The CPU time per request in microseconds, summed over all members.</summary>
    public double ServerCpuUs => PerRequest(CpuUs(Resources.After) - CpuUs(Resources.Before));

    public double GeneratorCpuUs => PerRequest(Resources.GeneratorCpu.TotalMicroseconds);

    /// <summary>The highest resident memory usage of any member.</summary>
    public double ResidentMiB => Resources.After.Max(static usage => usage.ResidentBytes) / 1048576.0;

    /// <summary>The highest anonymous memory usage of any member.</summary>
    public double AnonymousMiB => Resources.After.Max(static usage => usage.AnonymousBytes) / 1048576.0;

    /// <summary>The bytes written to disk per request, summed over all members.</summary>
    public double WrittenBytes => PerRequest(Resources.WrittenBytes ?? double.NaN);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{PerSecond,9:N0}/s   p50 {MedianMs:0.00} p99 {P99Ms:0.00} p99.9 {P999Ms:0.00} ms"
        + $"   CPU per request: server {ServerCpuUs:0.0} generator {GeneratorCpuUs:0.0} us   {ResidentMiB:0} MiB")
        + (Failures > 0 ? $"   {Failures} FAILED, first error: {FirstFailure}" : "");

    private static double CpuUs(IReadOnlyList<Usage> usages) => usages.Sum(static usage => usage.Cpu.TotalMicroseconds);

    private double PerRequest(double value) => Latencies.Count == 0 ? double.NaN : value / Latencies.Count;
}
