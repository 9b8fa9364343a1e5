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
    /// <summary>The targets for the median put, in milliseconds, next to a busy tenant.</summary>
    private static readonly (string Disturbance, double Ms)[] PutTargets = [("list", 5), ("compare", 50), ("put", 40)];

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
            $"- **{one.Name}:** {(one.Obstacle is { } obstacle ? $"Not run, because {obstacle}." : one.Description)}");
        var failures =
            from result in _results
            where result.Seen.Failure is not null
            group result.Seen.Failure by (result.Server, result.Disturbance) into rounds
            select $"**{rounds.Key.Server} fails in {rounds.Key.Disturbance}** in {rounds.Count()} rounds: {rounds.First()}.\n";
        var text = $"""
            {ListMedians()}

            {ListConsequences()}

            Cells list {string.Join('/', plan.Servers.Select(static kind => kind.Name))}. The counts are those of the worst round.
            A median weights each call by the time until the next.
            {string.Concat(failures)}
            {string.Join('\n', methods)}
            """;
        var targets = PutTargets.Select(target => TargetRow.AtMost(
            target.Ms, $"put during {target.Disturbance}",
            Of(ServerKind.Raft, target.Disturbance, static seen => seen.MedianOverTimeMs(Phase.During, Activity.Put)), "ms"));
        return new([.. targets], text, HasFailures: false)
        {
            Details = $"{ListDetails()}\n\n",
            Headlines =
            [
                Headline.Of("a quiet client's longest call in any disturbance (ms)", server =>
                    Of(server, null, static seen => seen.LongestMs(Phase.During)).Highest),
            ],
        };
    }

    private static string NameOf(Enum value) => value.ToString().ToLowerInvariant();

    private string ListMedians() => Markdown.Table(
        ["median (ms)", .. BystanderProcess.Activities.Select(static activity => NameOf(activity))],
        [ListMedians("undisturbed", null, Phase.Before), .. Names.Select(name => ListMedians(name, name, Phase.During))]);

    private string[] ListMedians(string title, string? disturbance, Phase phase) =>
        [title, .. BystanderProcess.Activities.Select(one => Medians(disturbance, seen => seen.MedianOverTimeMs(phase, one)))];

    private string ListConsequences() => Markdown.Table(
        ["", "longest (ms)", "failed", "refused", "put after", "prefix after", "duration (s)", "requests", "CPU (s)"],
        Names.Select(name => (string[])
        [
            name, Medians(name, static seen => seen.LongestMs(Phase.During)),
            Counts(name, CallOutcome.Failed), Counts(name, CallOutcome.Refused),
            Medians(name, static seen => seen.MedianOverTimeMs(Phase.After, Activity.Put)),
            Medians(name, static seen => seen.MedianOverTimeMs(Phase.After, Activity.Prefix)),
            Medians(name, static seen => seen.Seconds),
            Medians(name, static seen => seen.Requests is 1 ? double.NaN : seen.Requests),
            Medians(name, static seen => seen.Work.Cpu.TotalSeconds),
        ]));

    private string ListDetails() => Markdown.Table(
        ["median (ms)", .. Enum.GetValues<Activity>().Select(static activity => NameOf(activity)), "longest", "not served", "read (MB)"],
        from name in Names
        from phase in Enum.GetValues<Phase>()
        select (string[])
        [
            .. ListMedians($"{name}, {NameOf(phase)}", name, phase),
            Medians(name, seen => seen.MedianOverTimeMs(phase, Activity.Prefix)),
            Medians(name, seen => seen.LongestMs(phase)),
            Medians(name, seen => seen.Count(CallOutcome.Failed, phase) + seen.Count(CallOutcome.Refused, phase)),
            Medians(name, seen => phase == Phase.During ? seen.Work.ReadMB : double.NaN),
        ]);

    private string Medians(string? disturbance, Func<BystanderResult, double> read) =>
        string.Join('/', plan.Servers.Select(kind => Of(kind.Name, disturbance, read).FormatMedian()));

    private string Counts(string disturbance, CallOutcome outcome) => string.Join('/', plan.Servers.Select(kind =>
        Of(kind.Name, disturbance, seen => seen.Count(outcome, Enum.GetValues<Phase>())).Highest.FormatMedian()));

    /// <param name="disturbance">A name, or null for the rounds of all disturbances.</param>
    private Series Of(string server, string? disturbance, Func<BystanderResult, double> read) => new(
        from result in _results
        where result.Server == server && result.Disturbance == (disturbance ?? result.Disturbance)
        let value = read(result.Seen)
        where !double.IsNaN(value)
        select value);
}
