// SPDX-License-Identifier: Apache-2.0

using System.Globalization;

namespace Raft.Benchmarks.Reports;

internal static class Figure
{
    /// <summary>Rounds to three significant digits, or to two below 1. A count gets no decimals.</summary>
    public static string Format(double? value)
    {
        if (value is not { } exact || double.IsNaN(exact))
            return "-";
        if (double.IsInfinity(exact))
            return "∞";

        var rounded = Parse(exact.ToString(exact < 1 ? "G2" : "G3", CultureInfo.InvariantCulture));
        var digits = rounded < 1 ? 2 : 3;
        var decimals = double.IsInteger(exact) ? 0 : Math.Max(0, digits - 1 - (int)Math.Floor(Math.Log10(Math.Abs(rounded))));
        return rounded.ToString($"N{decimals}", CultureInfo.InvariantCulture);
    }

    public static double Parse(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
