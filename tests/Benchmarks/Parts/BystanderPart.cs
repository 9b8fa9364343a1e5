// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Bystander;
using Raft.Benchmarks.Disturbances;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Measures a quiet client during each disturbance.</summary>
/// <param name="only">The disturbances to run, or null for all.</param>
internal sealed class BystanderPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    private const string LongestCall = "a quiet client's longest call in any round (ms)";

    /// <summary>The targets for the median put, in milliseconds, next to a busy tenant.</summary>
    /// <remarks>There is none for <c>compare</c>: a put waits for a whole comparison, most of which is RocksDB's iterator.</remarks>
    private static readonly (string Disturbance, double Ms)[] PutTargets = [("list", 5), ("put", 40)];

    private static readonly Dictionary<Activity, string> ActivityTitles = new()
    {
        [Activity.Put] = "put",
        [Activity.Get] = "get",
        [Activity.Event] = "put until its event",
        [Activity.Lock] = "lock's handover",
        [Activity.Renewal] = "lease renewal",
        [Activity.Page] = "page of keys",
        [Activity.Connection] = "connect and log in",
    };

    private readonly List<(string Server, string Disturbance, BystanderResult Seen)> _results = [];

    private List<string> Names => [.. _results.Select(static result => result.Disturbance).Distinct()];

    public async Task<PartReport> RunAsync()
    {
        var disturbances = DisturbanceList.Matching(only);
        foreach (var create in disturbances.Where(static create => create().Obstacle is null))
        {
            foreach (var kind in plan.Alternate(3))
                _results.Add((kind.Name, create().Name, await new BystanderRound(kind, plan.Data, stop).ObserveAsync(create)));
        }

        var methods = disturbances.Select(static create => create()).Select(static one =>
            $"- **{one.Title}** (`{one.Name}`):\n  {(one.Obstacle is { } obstacle ? $"Not run, because {obstacle}." : one.Description)}");
        var failures =
            from result in _results
            where result.Seen.Failure is not null
            group result.Seen.Failure by (result.Server, result.Disturbance) into rounds
            select $"**{rounds.Key.Server} fails in {rounds.Key.Disturbance}** in {rounds.Count()} rounds: {rounds.First()}.\n";
        var text = $"""
            {ListMedians()}

            {ListConsequences()}

            {ListLongestCall()}

            The counts are those of the worst round. A median weights each call by the time until the next.
            {string.Concat(failures)}
            """.TrimEnd();
        var targets = PutTargets.Select(target => TargetRow.AtMost(
            target.Ms, $"put during {target.Disturbance}",
            Of(ServerKind.Raft, target.Disturbance, static seen => seen.MedianOverTimeMs(Phase.During, Activity.Put)), "ms"));
        return new([.. targets], text, HasFailures: false)
        {
            Details = ListDetails(),
            Method = string.Join('\n', methods),
        };
    }

    private static string NameOf(Enum value) => value.ToString().ToLowerInvariant();

    private static string TitleOf(string disturbance) =>
        DisturbanceList.Matching(null).Select(static create => create()).Single(one => one.Name == disturbance).Title;

    private string ListMedians() => Markdown.Table(
        ["median (ms)", "server", .. BystanderProcess.Activities.Select(static activity => ActivityTitles[activity])],
        [.. ListMedians("undisturbed", null, Phase.Before), .. Names.SelectMany(name => ListMedians(TitleOf(name), name, Phase.During))]);

    private IEnumerable<string[]> ListMedians(string title, string? disturbance, Phase phase) => RowPerServer(title, server =>
        BystanderProcess.Activities.Select(one => Median(server, disturbance, seen => seen.MedianOverTimeMs(phase, one))));

    private string ListConsequences() => Markdown.Table(
        [
            "disturbance", "server", "longest call (ms)", "failed calls", "refused calls", "put afterwards (ms)",
            "read of the disturbed prefix afterwards (ms)", "duration (s)", "disturbing requests", "server CPU (s)",
        ],
        Names.SelectMany(name => RowPerServer(TitleOf(name), server =>
        [
            Median(server, name, static seen => seen.LongestMs(Phase.During)),
            HighestCount(server, name, CallOutcome.Failed),
            HighestCount(server, name, CallOutcome.Refused),
            Median(server, name, static seen => seen.MedianOverTimeMs(Phase.After, Activity.Put)),
            Median(server, name, static seen => seen.MedianOverTimeMs(Phase.After, Activity.Prefix)),
            Median(server, name, static seen => seen.Seconds),
            Median(server, name, static seen => seen.Requests is 1 ? double.NaN : seen.Requests),
            Median(server, name, static seen => seen.Work.Cpu.TotalSeconds),
        ])));

    private string ListLongestCall() => Markdown.Table(
        ["all disturbances", .. plan.Servers.Select(static kind => kind.Name)],
        [[LongestCall, .. plan.Servers.Select(kind => LongestOfAllRounds(kind.Name).FormatMedian())]]);

    private Series LongestOfAllRounds(string server) => Of(server, null, static seen => seen.LongestMs(Phase.During)).Highest;

    /// <summary>Only the first server's row has the title.</summary>
    private IEnumerable<string[]> RowPerServer(string title, Func<string, IEnumerable<string>> cellsOf) =>
        plan.Servers.Select((kind, index) => (string[])[index == 0 ? title : "", kind.Name, .. cellsOf(kind.Name)]);

    private string ListDetails() => Markdown.Table(
        ["median (ms)", .. Enum.GetValues<Activity>().Select(static activity => NameOf(activity)), "longest", "not served", "read (MB)"],
        from name in Names
        from phase in Enum.GetValues<Phase>()
        select (string[])
        [
            $"{name}, {NameOf(phase)}",
            .. BystanderProcess.Activities.Select(one => Medians(name, seen => seen.MedianOverTimeMs(phase, one))),
            Medians(name, seen => seen.MedianOverTimeMs(phase, Activity.Prefix)),
            Medians(name, seen => seen.LongestMs(phase)),
            Medians(name, seen => seen.Count(CallOutcome.Failed, phase) + seen.Count(CallOutcome.Refused, phase)),
            Medians(name, seen => phase == Phase.During ? seen.Work.ReadMB : double.NaN),
        ]);

    private string Medians(string disturbance, Func<BystanderResult, double> read) =>
        string.Join('/', plan.Servers.Select(kind => Median(kind.Name, disturbance, read)));

    private string Median(string server, string? disturbance, Func<BystanderResult, double> read) =>
        Of(server, disturbance, read).FormatMedian();

    private string HighestCount(string server, string disturbance, CallOutcome outcome) =>
        Of(server, disturbance, seen => seen.Count(outcome, Enum.GetValues<Phase>())).Highest.FormatMedian();

    /// <param name="disturbance">A name, or null for the rounds of all disturbances.</param>
    private Series Of(string server, string? disturbance, Func<BystanderResult, double> read) => new(
        from result in _results
        where result.Server == server && result.Disturbance == (disturbance ?? result.Disturbance)
        let value = read(result.Seen)
        where !double.IsNaN(value)
        select value);
}
