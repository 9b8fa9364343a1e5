// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <summary>A performance target and its result. The median decides whether the target is met.</summary>
internal sealed record TargetRow(string Title, string Limit, Series Values, bool IsMet)
{
    public static TargetRow AtLeast(double limit, string title, Series values) =>
        new(title, $"≥ {limit:#,0.##}", values, values.Median >= limit);

    public static TargetRow AtMost(double limit, string title, Series values, string unit = "") =>
        new(title, $"≤ {limit:#,0.##} {unit}".TrimEnd(), values, values.Median <= limit);
}
