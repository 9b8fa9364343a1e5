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

    private readonly ServerFigures _small = new();
    private readonly ServerFigures _large = new();
    private readonly int _few = plan.Keys / 10;

    public async Task<PartReport> RunAsync()
    {
        foreach (var (kind, keys) in new[] { _few, plan.Keys }.SelectMany(keys => plan.Alternate(3).Select(kind => (kind, keys))))
        {
            await using var cluster = new MeasuredCluster(kind, plan.Data);
            await cluster.StartAsync();
            var record = With(keys).RecorderOf(kind.Name);
            var window = TimeSpan.FromMilliseconds(With(keys).Of(ServerKind.Raft, GrowthRound.Window).Highest.Median ?? 0);
            await new GrowthRound(cluster, keys, record, window, stop).RunAsync(group => only?.Contains(group) ?? true);
        }

        var text = $"""
            {_small.FormatLeads($"time with {_few:N0} keys (ms)")}

            {_large.FormatLeads($"time with {plan.Keys:N0} keys (ms)")}
            """;
        var method = $"""
            Each size runs on a new cluster, with values of {GrowthRound.ValueBytes} B that are put in random order. Requests go to the
            leader. No count can be reused. Its time is the median of nine repetitions. A restart follows kill -9, and lasts until the
            first acknowledged write. A list of all pages has no result if it takes more than {GrowthRound.ListSecondsMax} s.
            Otherwise, it is repeated at once, so that the second list finds the files in the page cache.

            The window starts with the compaction. It ends when each member's store has less than a tenth of the data, or at most
            {GrowthRound.DeletionSecondsMax} s after the compaction. etcd keeps its file, so its window is at least this server's longest
            so far.
            """;
        return new([.. _large.Titles.SelectMany(GetTargets)], text, HasFailures: false) { Method = method };
    }

    private IEnumerable<TargetRow> GetTargets(string title)
    {
        return title switch
        {
            GrowthRound.FirstPage or GrowthRound.Count or GrowthRound.FirstKey => [Ratio(0.1, plan.Keys), Grows(2)],
            GrowthRound.Snapshot => [Ratio(2, _few), Ratio(0.8, plan.Keys), Grows(13)],
            GrowthRound.Compact => [Ratio(0.5, plan.Keys), Grows(13)],
            GrowthRound.Restart => [Ratio(1, _few), Ratio(1, plan.Keys)],
            GrowthRound.Revoke => [Ratio(1, _few), Ratio(1, plan.Keys)],
            GrowthRound.SlowestPut => [Ratio(2, plan.Keys)],
            GrowthRound.AllPagesAgain => [Grows(13)],
            GrowthRound.Delete => [Grows(12)],
            _ => [],
        };

        TargetRow Ratio(double limit, int keys) => TargetRow.AtMost(limit, $"{title}, {keys:N0} keys", ToEtcd(keys, title));

        TargetRow Grows(double limit) => TargetRow.AtMost(limit, $"{title}: growth", Growth(title));
    }

    private ServerFigures With(int keys) => keys == _few ? _small : _large;

    private Series Growth(string title) => _large.Of(ServerKind.Raft, title).RelativeTo(_small.Of(ServerKind.Raft, title));

    private Series ToEtcd(int keys, string title) => With(keys).RatioTo(ServerKind.Etcd, title);
}
