// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <summary>The values of one quantity, in the order of the rounds. Empty if the quantity was not measured.</summary>
internal sealed class Series(IEnumerable<double> values)
{
    private readonly double[] _values = [.. values];

    public int Rounds => _values.Length;

    public double? Median =>
        _values.Order().ToList() is { Count: > 0 } sorted ? (sorted[(Rounds - 1) / 2] + sorted[Rounds / 2]) / 2 : null;

    public Series Highest => new(_values.OrderDescending().Take(1));

    /// <summary>Returns the ratio to another series for each round, which reduces the effect of drift in machine speed.</summary>
    public Series RelativeTo(Series other) => new(_values.Zip(other._values, static (value, reference) => value / reference));

    /// <summary>Returns how many times better these values are than another server's, by the two medians.</summary>
    public double? LeadOver(Series other, bool isHigherBetter) => isHigherBetter ? Median / other.Median : other.Median / Median;

    /// <summary>Returns the lead, followed by its lowest and highest value in a single round.</summary>
    public string FormatLeadOver(Series other, bool isHigherBetter) =>
        Figure.Format(LeadOver(other, isHigherBetter)) + (isHigherBetter ? RelativeTo(other) : other.RelativeTo(this)).FormatRange();

    public string FormatMedian() => Figure.Format(Median);

    /// <summary>Returns the median, followed by the lowest and the highest value if they differ.</summary>
    public string FormatSpread() => FormatMedian() + FormatRange();

    private string FormatRange() => _values.Select(static value => Figure.Format(value)).Distinct().Count() > 1
        ? $" ({Figure.Format(_values.Min())} to {Figure.Format(_values.Max())})"
        : "";
}
