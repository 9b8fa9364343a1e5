// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using static Raft.Benchmarks.ControlPlane.ControlPlaneRound;

namespace Raft.Benchmarks.Parts;

/// <summary>Compares the servers as the store of a large Kubernetes cluster.</summary>
/// <param name="only">
/// The rows (steady, compaction, list, snapshot, new, return, absence) and the runs (rounds, large, api), or null for all.
/// </param>
internal sealed class ControlPlanePart(BenchmarkPlan plan, string apiServer, string etcdctl, string[]? only, CancellationToken stop)
{
    public const int DefaultKeys = 270_000;

    private const string Large = "raft, larger";
    private const double LargeFactor = 10.0 / 3;
    private const string Steady = "steady state";
    private const string Compaction = "compaction";
    private const string List = "list of all pods";
    private const string Snapshot = "`etcdctl snapshot save`";
    private const string ShortAbsence = "a follower returns after 15 s";
    private const string LongAbsence = "a follower returns after 2 min";
    private const string NewMember = "a new member";

    private readonly ServerFigures _results = new();
    private readonly ServerFigures _apiResults = new();

    private TimeSpan SteadyTime => TimeSpan.FromSeconds(plan.Seconds ?? 20);

    public async Task<PartReport> RunAsync()
    {
        var samples = await PodSamples.LoadAsync(apiServer, plan.Servers[0], plan.Data, stop);
        var largePods = (int)(plan.Keys * LargeFactor);
        foreach (var kind in plan.Alternate(defaultRounds: 3).Where(_ => IsSelected("rounds")))
            await RunRoundAsync(kind, kind.Name, samples, plan.Keys);
        foreach (var kind in plan.Servers.Where(kind => !kind.IsEtcd && IsSelected("large")))
            await RunRoundAsync(kind, $"{kind.Name}, larger", samples, largePods);
        foreach (var kind in plan.Servers.Where(kind => kind.Name != ServerKind.Baseline && IsSelected("api")))
        {
            await using var cluster = new MeasuredCluster(kind.ForLargeStore(), plan.Data);
            await cluster.StartAsync();
            await ApiServerRound.RunAsync(cluster, samples, apiServer, SteadyTime, _apiResults.RecorderOf(kind.Name), stop);
            await RecordRefusalsAsync(cluster, _apiResults.RecorderOf(kind.Name));
        }

        var (small, large) = (plan.Keys * samples.AverageBytes / 1e9, largePods * samples.AverageBytes / 1e9);
        var larger = IsSelected("large") ? FormattableString.Invariant($" The larger one has {largePods:N0} ({large:0.#} GB).") : "";
        var baseline = plan.Servers.Any(kind => kind.Name == ServerKind.Baseline) ? " A baseline stops after the list." : "";
        var text = string.Create(CultureInfo.InvariantCulture, $"""
            {_results.FormatSpreads()}

            The store has {plan.Keys:N0} pods ({small:0.#} GB).{larger} A figure without a range is from one round.
            {ServerKind.LargeStoreMemory} etcd has no limit.
            ∞ means that an operation failed, or did not finish within {Limit.TotalMinutes} minutes.

            One run through a real kube-apiserver, with {ApiServerRound.Pods:N0} pods and {ApiServerRound.UpdatesPerSecond} updates
            per second:

            {_apiResults.FormatSpreads()}
            """);
        var method = string.Create(CultureInfo.InvariantCulture, $"""
            The pods are copies of {PodSamples.Count:N0} generated pods of {PodManifest.Applications} applications, as kube-apiserver has
            stored them: {samples.AverageBytes / 1000:0.#} KB on average. They are written in batches of {PodLoad.PodsPerBatch:N0}, and
            each batch waits for all members. Then one client replaces {PodLoad.PutsPerSecond} random pods per second
            through the leader, and one watch receives the previous values.

            The data includes the history. The list has pages of {PageKeys:N0} keys. etcdctl syncs its file to the members' disk. A member's
            time runs from its start until it serves a linearizable read. If a member does not catch up, the round ends there.{baseline}
            """);
        return new([.. GetTargets()], text, HasFailures: _results.HasRefusals || _apiResults.HasRefusals) { Method = method };
    }

    private static async Task RecordRefusalsAsync(MeasuredCluster cluster, Action<string, double> record)
    {
        await cluster.Limits.CollectRefusalsAsync(cluster.Members);
        cluster.Limits.RecordRefusals(record);
    }

    private async Task RunRoundAsync(ServerKind kind, string column, PodSamples samples, int pods)
    {
        await using var cluster = new MeasuredCluster(kind.ForLargeStore(), plan.Data);
        await cluster.StartAsync();
        var leader = await cluster.GetLeaderAsync();
        using var client = new StoreClient(leader, stop);
        await using var load = new PodLoad(client, samples, pods, stop);
        var record = _results.RecorderOf(column);
        record($"writing all pods: {Duration}", await cluster.MeasureAsync(1, _ => load.FillAsync(cluster)) / 1000);
        load.Start();

        var round = new ControlPlaneRound(cluster, leader, client, load, record, stop);
        (string Name, Func<Task> Run)[] rows =
        [
            ("steady", () => round.HoldSteadyAsync(Steady, SteadyTime)),
            ("compaction", () => round.CompactAsync(Compaction)),
            ("list", () => round.ListAsync(List)),
            ("snapshot", () => round.SaveSnapshotAsync(Snapshot, etcdctl)),
            ("new", () => round.ReplaceAsync(NewMember)),
            ("return", () => round.ReturnAsync(ShortAbsence, TimeSpan.FromSeconds(15))),
            ("absence", () => column == Large ? round.ReturnAsync(LongAbsence, TimeSpan.FromMinutes(2)) : Task.CompletedTask),
        ];
        foreach (var (_, run) in rows.Take(kind.Name == ServerKind.Baseline ? 3 : rows.Length).Where(row => IsSelected(row.Name)))
        {
            await cluster.Limits.CollectRefusalsAsync(cluster.Members); // some rows stop a member
            await run();
            if (!round.HasAllMembers)
                break;
        }

        round.RecordMemory();
        if (round.HasAllMembers) // a starting member may have no metrics yet
            await RecordRefusalsAsync(cluster, record);
    }

    private IEnumerable<TargetRow> GetTargets()
    {
        yield return AtMost(0.25, StoreSize);
        yield return AtMost(0.25, $"{NewMember}: {ReceivedSize}");
        yield return AtMost(1024, Memory);
        yield return Compare(1, $"{Steady}: {Latency}", Large, ServerKind.Baseline);
        foreach (var row in new[] { Compaction, List, Snapshot })
        {
            yield return TargetRow.AtMost(
                3, $"{row}: {Latency} / steady", Of(Large, $"{row}: {Latency}").RelativeTo(Of(Large, $"{Steady}: {Latency}")));
        }

        foreach (var (row, limit) in new[] { (List, 1), (Snapshot, 2) })
        {
            yield return Compare(limit, $"{row}: {Duration}", ServerKind.Raft, ServerKind.Etcd);
            yield return Compare(LargeFactor, $"{row}: {Duration}", Large, ServerKind.Raft);
        }

        yield return AtMost(15, $"{ShortAbsence}: {Duration}");
        yield return AtMost(0, $"{ShortAbsence}: {Snapshots}");
        yield return AtMost(0, $"{LongAbsence}: {Snapshots}");
        yield return AtMost(1, $"{NewMember}: {Snapshots}");
        foreach (var row in new[] { ShortAbsence, LongAbsence, NewMember })
            yield return AtMost(0, $"{row}: {FailedPuts}");
    }

    private bool IsSelected(string name) => only?.Contains(name) ?? true;

    private TargetRow AtMost(double limit, string title) => TargetRow.AtMost(limit, title, Of(Large, title));

    private TargetRow Compare(double limit, string title, string server, string other) => TargetRow.AtMost(
        limit, $"{title}, {server} / {other}",
        new(Of(server, title).Median / Of(other, title).Median is { } ratio ? [ratio] : []));

    private Series Of(string server, string title) => _results.Of(server, title);
}
