// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;

namespace Raft.Robustness.Tests.Soak;

/// <summary>Draws the curves of a soak test as an SVG image, one below the other, with a line between the quarters.</summary>
internal static class CurveChart
{
    private const int Width = 760, Margin = 10, PlotHeight = 64, RowHeight = 96, PointsMax = 370;

    public static string Draw(IReadOnlyList<Curve> curves, TimeSpan duration)
    {
        var svg = new StringBuilder();
        var (height, plotWidth) = ((curves.Count * RowHeight) + 24, Width - (2 * Margin));
        Add($"<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {Width} {height}' font-family='sans-serif' font-size='13'>");
        Add($"<rect width='{Width}' height='{height}' fill='white'/>");
        foreach (var (row, curve) in curves.Where(curve => curve.Samples.Count > 0).Index())
        {
            var (top, peak) = ((row * RowHeight) + 26, Math.Max(1, curve.Samples.Max()));
            var points = curve.Samples.Chunk((curve.Samples.Count / PointsMax) + 1).Select(chunk => chunk.Max()).ToList();
            var path = points.Select((value, index) =>
                $"{Margin + (plotWidth * index / Math.Max(1, points.Count - 1))},{top + PlotHeight - (int)(PlotHeight * value / peak)}");
            Add($"<text x='{Margin}' y='{top - 6}'>{curve}</text>");
            for (var quarter = 0; quarter < 4; quarter++)
            {
                var left = Margin + (quarter * plotWidth / 4);
                Add($"<rect x='{left}' y='{top}' width='{plotWidth / 4}' height='{PlotHeight}' fill='none' stroke='#ccc'/>");
            }
            Add($"<polyline points='{string.Join(' ', path)}' fill='none' stroke='#0969da'/>");
        }
        Add($"<text x='{Margin}' y='{height - 10}'>0</text>");
        Add($"<text x='{Width - Margin}' y='{height - 10}' text-anchor='end'>{duration.TotalMinutes:N0} minutes</text></svg>");
        return svg.ToString();

        void Add(FormattableString line) => svg.AppendLine(line.ToString(CultureInfo.InvariantCulture));
    }
}
