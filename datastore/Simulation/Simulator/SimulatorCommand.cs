// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Simulation.Mutations;
using Raft.Simulation.Timeline;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>
/// The simulator's command-line options: <c>--seed S</c> replays a run, <c>--seeds N [--from F]</c> runs many, <c>--mutations</c> breaks
/// each rule in turn, and <c>--mutation NAME</c> breaks one. <c>--sick</c> selects runs with permanent faults. Replayed and
/// failed runs are written as timelines.
/// </summary>
internal sealed record SimulatorCommand
{
    private const int DefaultSeeds = 200;
    private const int MutationSeedsMax = 1_000;

    public ulong? Seed { get; private init; }

    public int? Seeds { get; private init; }

    public ulong From { get; private init; } = 1;

    public bool HasSickMembers { get; private init; }

    public bool AllMutations { get; private init; }

    public string? MutationName { get; private init; }

    /// <summary>The output directory for timelines. It is created if necessary.</summary>
    public string Pages { get; private init; } = "";

    /// <summary>The error message for an invalid argument, or null if all arguments are valid.</summary>
    public string? Error { get; private init; }

    public static SimulatorCommand Parse(string[] arguments)
    {
        string? GetValue(string option)
        {
            var position = Array.IndexOf(arguments, option);
            return position >= 0 && position + 1 < arguments.Length ? arguments[position + 1] : null;
        }

        string? problem = null;
        ulong? GetNumber(string option, ulong max)
        {
            if (!arguments.Contains(option))
                return null;
            var value = GetValue(option);
            if (ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max)
                return number;
            problem ??= $"{option} must be an integer from 0 to {max}, got '{value}'";
            return 0;
        }

        return new SimulatorCommand
        {
            Seed = GetNumber("--seed", ulong.MaxValue),
            Seeds = (int?)GetNumber("--seeds", int.MaxValue),
            From = GetNumber("--from", ulong.MaxValue) ?? 1,
            Error = problem,
            HasSickMembers = arguments.Contains("--sick"),
            AllMutations = arguments.Contains("--mutations"),
            MutationName = GetValue("--mutation"),
            Pages = GetValue("--pages") ?? Path.Combine("artifacts", "sim"),
        };
    }

    public int Run()
    {
        if (Error is null)
            return AllMutations ? RunAllMutations()
                : MutationName is { } name ? RunMutation(name)
                : Seed is { } seed ? Replay(seed)
                : RunSeeds();
        Console.Error.WriteLine(Error);
        return 2;
    }

    private int Replay(ulong seed)
    {
        var (simulator, failure, page) = Draw(seed, mutation: null);
        Console.WriteLine(simulator.Trace.Text);
        Console.WriteLine(failure ?? $"seed {seed}: no rule was violated; {simulator.Summary}");
        Console.WriteLine($"hash of the events: {simulator.Trace.Hash:x16}");
        Console.WriteLine($"timeline: {page}");
        return failure is null ? 0 : 1;
    }

    private int RunSeeds()
    {
        var seeds = Seeds ?? DefaultSeeds;
        var watch = Stopwatch.StartNew();
        var (done, total, hash) = (0, new RunSummary(), 0UL);
        var failed = new SortedSet<ulong>();
        Parallel.For(0, seeds, offset =>
        {
            var simulator = ISimulator.Create(HasSickMembers, From + (ulong)offset);
            var failure = RunFailure.Of(simulator.Run);
            lock (failed)
            {
                total += simulator.Summary;
                hash ^= simulator.Trace.Hash; // XOR does not depend on the order in which the runs finish.
                if (failure is not null)
                {
                    failed.Add(From + (ulong)offset);
                    Console.WriteLine($"seed {From + (ulong)offset}: {failure}");
                }

                if (++done % 100 == 0)
                    Console.Error.WriteLine(
                        $"{done} of {seeds} seeds, {failed.Count} failed, {done / watch.Elapsed.TotalSeconds:F1} seeds/s");
            }
        });
        Console.WriteLine(
            $"{seeds - failed.Count} seeds passed, {failed.Count} failed; {seeds / watch.Elapsed.TotalSeconds:F1} seeds/s, {total}");
        Console.WriteLine($"hash of the events of seeds {From} to {From + (ulong)seeds - 1}: {hash:x16}");
        if (failed.Count == 0)
            return 0;
        Console.WriteLine($"failed seeds: {string.Join(' ', failed)}");
        Console.WriteLine($"timeline of the first failed seed: {Draw(failed.Min, mutation: null).Page}");
        return 1;
    }

    /// <summary>Prints a Markdown table with the first violation that each mutation causes.</summary>
    private int RunAllMutations()
    {
        Console.WriteLine("| broken rule | seeds | violation |");
        Console.WriteLine("| --- | ---: | --- |");
        var missed = 0;
        foreach (var mutation in Mutation.All)
        {
            var (seed, observation) = mutation.Detect(From, Seeds ?? MutationSeedsMax);
            missed += observation is null ? 1 : 0;
            Console.WriteLine(observation is null
                ? $"| {mutation.Name} | | **not detected in {Seeds ?? MutationSeedsMax} seeds** |"
                : $"| {mutation.Name} | {seed - From + 1} | {observation} |");
        }

        Console.WriteLine($"\n{Mutation.All.Count - missed} of {Mutation.All.Count} mutations detected");
        return missed;
    }

    private int RunMutation(string name)
    {
        if (Mutation.All.FirstOrDefault(mutation => mutation.Name.Contains(name, StringComparison.OrdinalIgnoreCase)) is not { } mutation)
        {
            Console.Error.WriteLine(
                $"unknown mutation '{name}'; the names are:\n  {string.Join("\n  ", Mutation.All.Select(mutation => mutation.Name))}");
            return 2;
        }

        var (seed, observation) = Seed is { } selected ? (selected, "") : mutation.Detect(From, Seeds ?? MutationSeedsMax);
        if (observation is null)
        {
            Console.WriteLine($"{mutation.Name}: not detected in {Seeds ?? MutationSeedsMax} seeds");
            return 1;
        }

        var (_, failure, page) = Draw(seed, mutation);
        Console.WriteLine($"broken rule: {mutation.Name}\nseed {seed}: {failure ?? "no rule was violated"}");
        Console.WriteLine($"timeline: {page}");
        return 0;
    }

    /// <summary>Runs a seed again and writes its timeline.</summary>
    private (ISimulator Simulator, string? Failure, string Page) Draw(ulong seed, Mutation? mutation)
    {
        var isSick = mutation?.NeedsSickMembers ?? HasSickMembers;
        var settings = isSick ? SickMemberSimulator.SettingsOf(seed) : Simulator.SettingsOf(seed);
        var timeline = new TimelineRecorder(seed, RunDescription.Of(settings, isSick, mutation?.Name));
        var simulator = ISimulator.Create(isSick, seed, mutation?.Components, keepsTrace: true, timeline);
        var failure = RunFailure.Catch(simulator.Run);
        if (failure is SafetyViolationException violation)
            timeline.Violation(simulator.Now, violation.Member, violation.Rule.Name, violation.Message);
        else if (failure is not null)
            timeline.Violation(simulator.Now, null, failure.GetType().Name, RunFailure.Describe(failure));
        var page = Path.GetFullPath(
            Path.Combine(Pages, $"seed-{seed}{(mutation is null ? "" : "-" + mutation.Name.Replace(' ', '-'))}.html"));
        timeline.WriteHtml(page);
        return (simulator, failure is null ? null : RunFailure.Describe(failure), page);
    }
}
