// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Benchmarks.Reports;

/// <summary>The values of one quantity, in the order of the rounds. Empty if the quantity was not measured.</summary>
internal sealed class Series(IEnumerable<double> values)
{
    /// <summary>A format for values of any magnitude: up to two decimals below 100, and none from there on.</summary>
    public const string AnyMagnitude = "#,0.##";

    private readonly double[] _values = [.. values];

    public int Rounds => _values.Length;

    public double? Median =>
        _values.Order().ToList() is { Count: > 0 } sorted ? (sorted[(Rounds - 1) / 2] + sorted[Rounds / 2]) / 2 : null;

    public Series Highest => new(_values.OrderDescending().Take(1));

    /// <summary>Returns the ratio to another series for each round, which reduces the effect of drift in machine speed.</summary>
    public Series RelativeTo(Series other) => new(_values.Zip(other._values, static (value, reference) => value / reference));

    public string FormatMedian(string format) => Format(Median, format);

    /// <summary>Returns the median, followed by the lowest and the highest value if there are several rounds.</summary>
    public string FormatSpread(string format) =>
        FormatMedian(format) + (Rounds > 1 ? $" ({Format(_values.Min(), format)} to {Format(_values.Max(), format)})" : "");

    private static string Format(double? value, string format) => value switch
    {
        null => "-",
        > 0 and < 0.005 when format == TargetRow.Ratio => "<0.01x",
        >= 100 when format == AnyMagnitude => value.Value.ToString("#,0", CultureInfo.InvariantCulture),
        _ => value.Value.ToString(format, CultureInfo.InvariantCulture),
    };
}
