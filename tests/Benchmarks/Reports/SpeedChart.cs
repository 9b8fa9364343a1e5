// SPDX-License-Identifier: Apache-2.0

using System.Xml.Linq;

namespace Raft.Benchmarks.Reports;

/// <summary>Draws the <see cref="Headlines"/> for the README as bars: leads to the right, losses to the left.</summary>
internal static class SpeedChart
{
    public const string Page = "docs/benchmarks.md";
    public const string Picture = "docs/speed.svg";

    private const int Width = 720;
    private const int RowHeight = 21;
    private const int Margin = 14;

    /// <summary>The bars are between these positions, which leave space for the titles and the labels.</summary>
    private const int BarsLeft = 390;
    private const int BarsRight = 620;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    public static string Draw(string page)
    {
        var headlines = Headlines.Read(page);
        var lowest = Math.Min(0, headlines.Min(static row => Math.Log(row.Lead)));
        var highest = Math.Max(0, headlines.Max(static row => Math.Log(row.Lead)));
        var axis = GetPosition(1);

        var y = Margin;
        List<XElement> shapes = [Text(axis, y + Margin, "speed, where etcd is 1× (logarithmic)", new XAttribute("text-anchor", "middle"))];
        foreach (var group in headlines.GroupBy(static row => row.Group))
        {
            y += RowHeight;
            shapes.Add(Text(Margin, y, group.Key, new XAttribute("font-weight", "bold")));
            foreach (var row in group)
            {
                y += RowHeight;
                shapes.AddRange(DrawRow(row, y, axis, GetPosition(row.Lead)));
            }
        }

        shapes.Add(Rectangle(axis, Margin + RowHeight, 1, y - RowHeight - (Margin / 2), "#57606a"));
        return $"{Frame(y + Margin, shapes)}\n";

        int GetPosition(double lead) => BarsLeft + (int)Math.Round((BarsRight - BarsLeft) * (Math.Log(lead) - lowest) / (highest - lowest));
    }

    private static IEnumerable<XElement> DrawRow(Headline row, int baseline, int axis, int end)
    {
        const int BarHeight = 13;
        const int Gap = 6;
        var top = baseline - BarHeight + 2;
        var label = $"{Figure.Format(row.Lead)}×";
        yield return Text(2 * Margin, baseline, row.Title);
        if (row.Lead >= 1)
        {
            yield return Rectangle(axis, top, end - axis, BarHeight, "#0b66a8");
            yield return Text(end + Gap, baseline, label);
        }
        else
        {
            yield return Rectangle(end, top, axis - end, BarHeight, "#d9620f");
            yield return Text(axis + Gap, baseline, label);
        }
    }

    /// <summary>The chart has its own background, so that it is legible on light and dark pages.</summary>
    private static XElement Frame(int height, List<XElement> shapes) => new(
        Svg + "svg",
        new XAttribute("width", Width),
        new XAttribute("viewBox", $"0 0 {Width} {height}"),
        new XAttribute("font-family", "system-ui, sans-serif"),
        new XAttribute("font-size", 13),
        new XAttribute("fill", "#1f2328"),
        Rectangle(0, 0, Width, height, "#f6f8fa"),
        shapes);

    private static XElement Text(int x, int y, string text, XAttribute? style = null) =>
        new(Svg + "text", new XAttribute("x", x), new XAttribute("y", y), style, text);

    private static XElement Rectangle(int x, int y, int width, int height, string colour) => new(
        Svg + "rect",
        new XAttribute("x", x),
        new XAttribute("y", y),
        new XAttribute("width", width),
        new XAttribute("height", height),
        new XAttribute("fill", colour));
}
