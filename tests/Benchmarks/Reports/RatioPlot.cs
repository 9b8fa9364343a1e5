// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Creates <c>docs/benchmarks.svg</c>: a bar chart of each workload's throughput relative to etcd.</summary>
internal static class RatioPlot
{
    private const int LabelWidth = 250;
    private const int BarsWidth = 460;
    private const int RowHeight = 24;
    private const int Margin = 30;

    public static string Draw(BenchmarkPlan plan, Results results)
    {
        // Omit the scans: their ratios depend on the number of keys and could dwarf the other bars.
        var bars = plan.Loads
            .Select(load => (load, Ratio: results.RatioTo(ServerKind.Etcd, load.Name, static one => one.PerSecond).Median))
            .Where(static bar => bar.Ratio is not null).ToList();
        var longest = Math.Ceiling(bars.Select(static bar => bar.Ratio!.Value).DefaultIfEmpty(1).Max());
        var height = Margin + (bars.Count * RowHeight) + Margin;
        var drawing = new StringBuilder();
        void Add(FormattableString element) => drawing.Append(element.ToString(CultureInfo.InvariantCulture)).Append('\n');
        double At(double ratio) => LabelWidth + (BarsWidth * ratio / longest);

        var width = LabelWidth + BarsWidth + 60;
        Add($"<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" font-family=\"sans-serif\" font-size=\"12\">");
        Add($"<rect width=\"100%\" height=\"100%\" fill=\"white\"/>");
        Add($"<text x=\"{LabelWidth}\" y=\"18\">Throughput relative to etcd, by workload and number of clients</text>");
        for (var row = 0; row < bars.Count; row++)
        {
            var (load, ratio) = (bars[row].load, bars[row].Ratio!.Value);
            var top = Margin + (row * RowHeight);
            Add($"<text x=\"{LabelWidth - 8}\" y=\"{top + 16}\" text-anchor=\"end\">{load.Title}, {load.Clients}</text>");
            var (length, color) = (At(ratio) - LabelWidth, ratio >= 1 ? "#3a7d44" : "#b5532d");
            Add($"<rect x=\"{LabelWidth}\" y=\"{top + 4}\" width=\"{length:0.#}\" height=\"{RowHeight - 8}\" fill=\"{color}\"/>");
            Add($"<text x=\"{At(ratio) + 5:0.#}\" y=\"{top + 16}\">{ratio:0.00}</text>");
        }

        for (var mark = 1; mark <= longest; mark++)
        {
            var colour = mark == 1 ? "black" : "#bbbbbb";
            Add($"<line x1=\"{At(mark):0.#}\" y1=\"{Margin}\" x2=\"{At(mark):0.#}\" y2=\"{height - Margin}\" stroke=\"{colour}\"/>");
            Add($"<text x=\"{At(mark):0.#}\" y=\"{height - 12}\" text-anchor=\"middle\">{mark}x</text>");
        }

        Add($"</svg>");
        return drawing.ToString();
    }
}
