// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Calls;

/// <summary>Relates the time of each row to etcd's.</summary>
/// <param name="servers">The names of all servers that have run.</param>
internal sealed class LeadTables(IReadOnlyList<string> servers)
{
    private readonly ServerFigures _figures = new();
    private readonly HashSet<RowName> _rows = [];

    public IEnumerable<string> Interfaces => _rows.Select(static row => row.Interface).Distinct().Order(StringComparer.OrdinalIgnoreCase);

    private IEnumerable<string> Builds => servers.Where(static server => server != ServerKind.Etcd);

    public void Add(string server, Timing timing)
    {
        _rows.Add(timing.Row);
        _figures.RecorderOf(server)($"{timing.Row}", timing.Milliseconds);
    }

    /// <summary>Returns etcd's median time divided by the server's, or null if etcd lacks the row.</summary>
    public double? GetLead(string server, RowName row) => GetTimes(ServerKind.Etcd, row).Median / GetTimes(server, row).Median;

    /// <summary>Returns all rows by this server's lead. Those that etcd lacks come last.</summary>
    public IEnumerable<RowName> ListWorstFirst() => _rows.OrderBy(row => GetLead(ServerKind.Raft, row) ?? double.PositiveInfinity);

    public Series GetMeanLead(string server, string @interface) =>
        GetMeanTime(ServerKind.Etcd, @interface).RelativeTo(GetMeanTime(server, @interface));

    /// <param name="limit">The lead below which a row counts as behind.</param>
    public string FormatMeans(double limit) => Markdown.Table(
        ["interface", "rows", .. Builds.SelectMany(build => new[] { $"mean lead of {build}", $"rows below {limit:0.##}" })],
        from @interface in Interfaces
        let rows = ListCompared(@interface).ToList()
        where rows.Count > 0
        let cells = Builds.SelectMany(build => new[]
        {
            GetMeanLead(build, @interface).FormatMedian(), $"{rows.Count(row => GetLead(build, row) < limit)}",
        })
        select (string[])[@interface, $"{rows.Count}", .. cells]);

    public string FormatRows(IEnumerable<RowName> rows) => Markdown.Table(
        ["row", .. servers.Select(static server => $"{server} (ms)"), .. Builds.Select(static build => $"lead of {build}")],
        from row in rows
        let times = servers.Select(server => GetTimes(server, row).FormatMedian())
        let leads = Builds.Select(build => Figure.Format(GetLead(build, row)))
        select (string[])[row.DoesEtcdWait ? $"{row} (timer)" : $"{row}", .. times, .. leads]);

    private Series GetTimes(string server, RowName row) => _figures.Of(server, $"{row}");

    /// <summary>Returns the geometric mean of the median times, over the rows that are compared. Empty if there are none.</summary>
    private Series GetMeanTime(string server, string @interface)
    {
        var logarithms = ListCompared(@interface).Select(row => Math.Log(GetTimes(server, row).Median!.Value)).ToList();
        return new(logarithms.Count == 0 ? [] : [Math.Exp(logarithms.Average())]);
    }

    private IEnumerable<RowName> ListCompared(string @interface) => _rows.Where(row =>
        row.Interface == @interface && !row.DoesEtcdWait && servers.All(server => GetTimes(server, row).Rounds > 0));
}
