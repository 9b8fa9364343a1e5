// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares how the time of operations on many keys grows with ten times the keys.</summary>
/// <param name="only">The groups of operations to run (counts, pages, snapshot, revoke, restart, delete), or null for all.</param>
internal sealed class GrowthPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    public const int DefaultKeys = 1_000_000;

    private readonly List<(string Server, int Keys, string Title, double Milliseconds)> _results = [];
    private readonly int _few = plan.Keys / 10;

    public async Task<PartReport> RunAsync()
    {
        foreach (var (kind, keys) in new[] { _few, plan.Keys }.SelectMany(keys => plan.Alternate(3).Select(kind => (kind, keys))))
        {
            await using var cluster = new MeasuredCluster(kind, plan.Data);
            await cluster.StartAsync();
            await new GrowthRound(cluster, keys, Record, stop).RunAsync(group => only?.Contains(group) ?? true);

            void Record(string title, double milliseconds)
            {
                _results.Add((kind.Name, keys, title, milliseconds));
                Console.Error.WriteLine($"{kind.Name,-10} {keys,9:N0} {milliseconds,10:N1}  {title}");
            }
        }

        var titles = _results.Select(static result => result.Title).Distinct().ToList();
        var columns = plan.Servers.SelectMany(kind => new[] { (kind.Name, Keys: _few), (kind.Name, plan.Keys) }).ToList();
        var rows = titles.Select(title => (string[])
        [
            title, .. columns.Select(column => Of(column.Name, column.Keys, title).FormatMedian("#,0.0")),
            Growth(title).FormatSpread("0.0"), ToEtcd(plan.Keys, title).FormatSpread(TargetRow.Ratio),
        ]);
        string[] header =
            ["time (ms)", .. columns.Select(column => $"{column.Name}, {column.Keys:N0}"), "growth", $"raft / etcd, {plan.Keys:N0}"];
        var text = $"""
            {Markdown.Table(header, rows)}

            Each size runs on a new cluster, with values of {GrowthRound.ValueBytes} B that are put in random order. Growth is this server's
            time for the larger size, divided by its time for the smaller one. Requests go to the leader. No count can be reused. Its time
            is the median of nine repetitions. A restart follows kill -9, and lasts until the first acknowledged write. A list of
            all pages has no result if it takes more than {GrowthRound.ListSecondsMax} s.
            """;
        return new([.. titles.SelectMany(GetTargets)], text, HasFailures: false);
    }

    private IEnumerable<TargetRow> GetTargets(string title)
    {
        return title switch
        {
            GrowthRound.FirstPage or GrowthRound.Count or GrowthRound.FirstKey => [Ratio(0.1, plan.Keys), Grows(2)],
            GrowthRound.Snapshot => [Ratio(2, _few), Ratio(2, plan.Keys), Grows(13)],
            GrowthRound.Restart => [Ratio(1, _few), Ratio(1, plan.Keys)],
            GrowthRound.Revoke => [Ratio(0.8, _few), Ratio(0.8, plan.Keys)],
            GrowthRound.SlowestPut => [TargetRow.AtMost(100, title, Of(ServerKind.Raft, plan.Keys, title), "#,0 ms")],
            _ => [Grows(13)],
        };

        TargetRow Ratio(double limit, int keys) => TargetRow.AtMost(limit, $"{title}, {keys:N0} keys", ToEtcd(keys, title));

        TargetRow Grows(double limit) => TargetRow.AtMost(limit, $"{title}: growth", Growth(title));
    }

    private Series Of(string server, int keys, string title) =>
        new(_results.Where(one => (one.Server, one.Keys, one.Title) == (server, keys, title)).Select(static one => one.Milliseconds));

    private Series Growth(string title) => Of(ServerKind.Raft, plan.Keys, title).RelativeTo(Of(ServerKind.Raft, _few, title));

    private Series ToEtcd(int keys, string title) => Of(ServerKind.Raft, keys, title).RelativeTo(Of(ServerKind.Etcd, keys, title));
}
