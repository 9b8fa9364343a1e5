// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Benchmarks.Reports;

/// <summary>A performance target and its result. The median decides whether the target is met.</summary>
internal sealed record TargetRow(string Title, string Limit, Series Values, string Format, bool IsMet)
{
    public const string Ratio = "0.00x";

    public static TargetRow AtLeast(double limit, string title, Series values, string format = Ratio) =>
        new(title, $"≥ {limit.ToString(format, CultureInfo.InvariantCulture)}", values, format, values.Median >= limit);

    public static TargetRow AtMost(double limit, string title, Series values, string format = Ratio) =>
        new(title, $"≤ {limit.ToString(format, CultureInfo.InvariantCulture)}", values, format, values.Median <= limit);
}
