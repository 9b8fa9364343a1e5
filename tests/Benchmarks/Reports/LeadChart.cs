// SPDX-License-Identifier: Apache-2.0

using System.Xml.Linq;

namespace Raft.Benchmarks.Reports;

/// <summary>Creates <c>docs/benchmarks.svg</c>. Its scale is logarithmic, so twice as good and half as good have equal bars.</summary>
internal static class LeadChart
{
    private const int LabelWidth = 460;
    private const int BarsWidth = 400;
    private const int RowHeight = 24;
    private const int Margin = 40;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    public static string Draw(IReadOnlyList<(string Title, double Lead)> rows)
    {
        var powers = rows.Select(static row => Math.Log2(row.Lead)).Concat([-1, 1]).ToList();
        var (lowest, highest, bottom) = (Math.Floor(powers.Min()), Math.Ceiling(powers.Max()), Margin + (rows.Count * RowHeight));
        var (width, height) = (LabelWidth + BarsWidth + (2 * Margin), bottom + Margin);
        var chart = Element("svg", ("width", width), ("height", height), ("font-family", "sans-serif"), ("font-size", 12));
        Fill(0, 0, width, height, "white");
        Write(At(1) - 8, Margin - 12, "end", "behind etcd");
        Write(At(1) + 8, Margin - 12, "start", "ahead of etcd");
        for (var power = lowest; power <= highest; power++)
        {
            var lead = Math.Pow(2, power);
            Fill(At(lead), Margin, 1, bottom - Margin, power == 0 ? "black" : "#dddddd");
            Write(At(lead), bottom + 16, "middle", power < 0 ? $"1/{1 / lead}" : $"{lead}");
        }

        foreach (var (row, (title, lead)) in rows.Index())
        {
            var (top, isAhead) = (Margin + (row * RowHeight), lead >= 1);
            Write(LabelWidth, top + 16, "end", title);
            Fill(At(Math.Min(1, lead)), top + 4, Math.Abs(At(lead) - At(1)), RowHeight - 8, isAhead ? "#3a7d44" : "#b5532d");
            Write(At(lead) + (isAhead ? 5 : -5), top + 16, isAhead ? "start" : "end", Figure.Format(lead));
        }

        return $"{chart}\n";

        int At(double lead) => LabelWidth + Margin + (int)(BarsWidth * (Math.Log2(lead) - lowest) / (highest - lowest));

        void Fill(int x, int y, int width, int height, string color) =>
            chart.Add(Element("rect", ("x", x), ("y", y), ("width", width), ("height", height), ("fill", color)));

        void Write(int x, int y, string anchor, string text) =>
            chart.Add(new XElement(Element("text", ("x", x), ("y", y), ("text-anchor", anchor))) { Value = text });
    }

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(static attribute => new XAttribute(attribute.Name, attribute.Value)));
}
