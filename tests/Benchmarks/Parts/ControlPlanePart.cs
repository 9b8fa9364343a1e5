// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using static Raft.Benchmarks.Store.ControlPlaneRound;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares the servers as the store of a large Kubernetes cluster.</summary>
/// <param name="only">The groups to run (steady, return, absence, new), or null for all.</param>
internal sealed class ControlPlanePart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    public const int DefaultKeys = 300_000;

    private const string ShortAbsence = "a follower returns after 15 s";
    private const string LongAbsence = "a follower returns after 2 min";
    private const string NewMember = "a new member";

    private readonly List<(string Server, string Title, double Value)> _results = [];

    public async Task<PartReport> RunAsync()
    {
        foreach (var kind in plan.Alternate(defaultRounds: 3))
            await RunRoundAsync(kind);

        var rows =
            from title in _results.Select(static result => result.Title).Distinct()
            select (string[])
                [title, .. plan.Servers.Select(kind => Of(kind.Name, title).FormatSpread("#,0.##").Replace("Infinity", "∞"))];
        var text = string.Create(CultureInfo.InvariantCulture, $"""
            {Markdown.Table(["measurement", .. plan.Servers.Select(static kind => kind.Name)], rows)}

            The store has {plan.Keys:N0} pods of {PodLoad.PodBytes / 1000} KB in {PodLoad.Namespaces:N0} namespaces. One client replaces
            {PodLoad.PutsPerSecond} random pods per second through the leader, and one watch receives the previous values. A member's time
            runs from its start until it serves a linearizable read. ∞ means that an operation failed, or did not finish within
            {Limit.TotalMinutes} minutes.
            """);
        return new(
            [
                AtMost(15, $"{ShortAbsence}: {Duration}"), AtMost(0, $"{ShortAbsence}: {Snapshots}"),
                AtMost(0, $"{LongAbsence}: {Snapshots}"), AtMost(1, $"{NewMember}: {Snapshots}"),
                .. new[] { ShortAbsence, LongAbsence, NewMember }.Select(row => AtMost(0, $"{row}: {FailedPuts}")),
            ],
            text, HasFailures: false);
    }

    private async Task RunRoundAsync(ServerKind kind)
    {
        await using var cluster = new MeasuredCluster(kind, plan.Data);
        await cluster.StartAsync();
        var leader = await cluster.GetLeaderAsync();
        using var client = new StoreClient(leader, stop);
        await using var load = new PodLoad(client, plan.Keys, stop);
        await load.FillAsync();
        await Task.WhenAll(cluster.Members.Select(cluster.WaitUntilCaughtUpAsync));
        load.Start();

        var round = new ControlPlaneRound(cluster, leader, client, load, Record, stop);
        if (IsSelected("steady"))
            await round.HoldSteadyAsync("steady state", TimeSpan.FromSeconds(plan.Seconds ?? 30));
        if (IsSelected("return"))
            await round.ReturnAsync(ShortAbsence, TimeSpan.FromSeconds(15));
        if (IsSelected("absence"))
            await round.ReturnAsync(LongAbsence, TimeSpan.FromMinutes(2));
        if (IsSelected("new"))
            await round.ReplaceAsync(NewMember);

        void Record(string title, double value)
        {
            _results.Add((kind.Name, title, value));
            Console.Error.WriteLine($"{kind.Name,-10} {value,10:N1}  {title}");
        }
    }

    private bool IsSelected(string group) => only?.Contains(group) ?? true;

    private TargetRow AtMost(double limit, string title) => TargetRow.AtMost(limit, title, Of(ServerKind.Raft, title).Highest, "0.#");

    private Series Of(string server, string title) =>
        new(_results.Where(result => (result.Server, result.Title) == (server, title)).Select(static result => result.Value));
}
