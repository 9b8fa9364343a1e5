// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Reports;

/// <param name="Lead">How many times as fast as etcd this server is.</param>
internal sealed record Headline(string Group, string Title, double Lead);

/// <summary>Reads the figures for the chart from the published tables, because each part is measured and published on its own.</summary>
internal static class Headlines
{
    public static IReadOnlyList<Headline> Read(string page) => [.. ReadThroughput(page), .. ReadZones(page), .. ReadCalls(page)];

    private static IEnumerable<Headline> ReadThroughput(string page) =>
        from row in ReadTable(page, "measurement")
        where row["measurement"].Contains("/s,", StringComparison.Ordinal)
        select new Headline("Throughput on one machine", row["measurement"], ParseMedian(row["raft"]) / ParseMedian(row["etcd"]));

    private static IEnumerable<Headline> ReadZones(string page) =>
        from row in ReadTable(page, "request")
        where row["through"] == "leader"
        let clients = row["clients"] == "1" ? "1 client" : $"{row["clients"]} clients"
        select new Headline("Speed of a request in three zones, at the leader", $"{row["request"]}, {clients}", ParseMedian(row["lead"]));

    private static IEnumerable<Headline> ReadCalls(string page)
    {
        const string Group = "Every method and command, with one client";
        foreach (var row in ReadTable(page, "interface"))
            yield return new(Group, $"{row["interface"]}: mean of {row["rows"]} cases", ParseMedian(row["mean lead of raft"]));

        var worst = ReadTable(page, "row").First();
        yield return new(Group, $"worst of these ({worst["row"]})", ParseMedian(worst["lead of raft"]));
    }

    /// <summary>Returns the rows of the table with this first column. A row maps the titles of the columns to its cells.</summary>
    private static IEnumerable<Dictionary<string, string>> ReadTable(string page, string firstColumn)
    {
        var table = page.Split("\n\n").Single(paragraph => paragraph.StartsWith($"| {firstColumn} ", StringComparison.Ordinal));
        var titles = Markdown.ParseCells(table.Split('\n')[0]);
        return Markdown.ParseRows(table).Select(cells => titles.Zip(cells).ToDictionary());
    }

    /// <summary>A range can follow the median.</summary>
    private static double ParseMedian(string cell) => Figure.Parse(cell.Split(' ')[0]);
}
