// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Invocation;
using System.Diagnostics;
using Raft.Processes;
using Raft.Surroundings.Tests.Comparing;
using Raft.Surroundings.Tests.Conditions;
using Raft.Surroundings.Tests.Trials;
using Raft.Surroundings.Tests.Verdicts;

namespace Raft.Surroundings.Tests;

/// <summary>Compares the candidate with the baseline and etcd in each condition. <c>run.sh</c> builds the servers.</summary>
internal sealed class SurroundingsCommand
{
    public const string Name = "compare";

    private const string BlockStart = "<!-- generated: surroundings -->", BlockEnd = "<!-- end -->";

    private readonly Option<string> _only = new("--only") { Description = "Names or prefixes of the conditions to run: fuse,outage-." };
    private readonly Option<string> _raft = new("--raft") { Description = "Path of the candidate." };
    private readonly Option<string> _baseline = new("--baseline") { Description = "Path of the build to compare with." };
    private readonly Option<string> _builds = new("--builds") { Description = "A sentence that names the builds." };
    private readonly Option<FileInfo> _report = new("--report") { Description = "The page in which to replace the results." };
    private readonly Option<bool> _checkOptions = new("--check-options") { Description = "Only check the other options." };

    public Task<int> RunAsync(string[] arguments)
    {
        var root = new RootCommand("Runs real clients through outages, crashes and slow disks, with this server and two controls.")
        {
            _only, _raft, _baseline, _builds, _report, _checkOptions,
        };
        root.Validators.Add(result =>
        {
            var known = ConditionList.All.Select(static condition => condition.Name).ToList();
            if (Split(result.GetValue(_only)).FirstOrDefault(name => !known.Exists(one => Matches(one, name))) is { } unknown)
                result.AddError($"--only: '{unknown}' is not one of {string.Join(", ", known)}");
            if (result.GetValue(_report) is { } page && !(page.Exists && File.ReadLines(page.FullName).Contains(BlockStart)))
                result.AddError($"--report: {page} must be a file with the line {BlockStart}");
            if (result.GetValue(_only) is not null && result.GetValue(_report) is not null)
                result.AddError("the page shows all conditions, so UPDATE (--report) cannot be combined with ONLY (--only)");
        });
        root.SetAction(CompareAsync);
        var parsed = root.Parse(arguments);
        if (parsed.Action is ParseErrorAction error)
            error.ShowHelp = false; // The options that run.sh sets would bury the message.
        return parsed.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
    }

    private static string[] Split(string? list) => list?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static bool Matches(string condition, string name) =>
        name.EndsWith('-') ? condition.StartsWith(name, StringComparison.Ordinal) : condition == name;

    private static void Print(string heading, IEnumerable<string> lines)
    {
        if (string.Join('\n', lines) is not "" and var text)
            Console.WriteLine($"{heading}\n{text}\n");
    }

    private static async Task PublishAsync(string page, string text)
    {
        var old = await File.ReadAllTextAsync(page);
        var from = old.IndexOf(BlockStart, StringComparison.Ordinal) + BlockStart.Length;
        var to = old.IndexOf(BlockEnd, from, StringComparison.Ordinal);
        await File.WriteAllTextAsync(page, $"{old[..from]}\n\n{text}\n\n{old[to..]}");
    }

    private async Task<int> CompareAsync(ParseResult options, CancellationToken stop)
    {
        if (options.GetValue(_checkOptions))
            return 0;
        if (await TrialProcess.FindProblemAsync() is { } problem)
        {
            await Console.Error.WriteLineAsync(problem);
            return 2;
        }

        var servers = new Dictionary<string, string>
        {
            [Servers.Candidate] = Path.GetFullPath(options.GetRequiredValue(_raft)),
            [Servers.Baseline] = Path.GetFullPath(options.GetRequiredValue(_baseline)),
            [Servers.Etcd] = EtcdRelease.Server,
        };
        if (servers.Values.FirstOrDefault(static path => !File.Exists(path)) is { } missing)
        {
            await Console.Error.WriteLineAsync($"{missing} is not a file; RAFT_SERVER and RAFT_ETCD must name programs");
            return 2;
        }

        var names = Split(options.GetValue(_only));
        var conditions = ConditionList.All.Where(condition => names is [] || names.Any(name => Matches(condition.Name, name))).ToList();
        var builds = $"{options.GetValue(_builds)}; etcd: {EtcdRelease.Version}";
        var logs = Directory.CreateTempSubdirectory("raft-surroundings-");
        Console.WriteLine($"{builds}\nThe logs are in {logs.FullName}. Each condition prints its first round when it has ended.\n");

        var clock = Stopwatch.StartNew();
        var queue = new TrialQueue(logs, stop);
        var accepted = AcceptedDifferences.Load();
        var results = await Task.WhenAll(conditions.Select(CompareInAsync));
        var summary = Report.FormatSummary(results);
        Console.WriteLine($"{summary}\n");
        Print("These do not fail the run, but can hide a fault:", Report.FormatSetbacks(results, static result => result.Remarks));
        Print(
            $"FAILED: wrong once, or worse than a control in {ControlComparison.RoundsMax} rounds:",
            Report.FormatSetbacks(results, static result => result.Failures));
        var hasFailed = results.Any(static result => result.Failures.Count > 0);
        if (hasFailed || results.Any(static result => result.Remarks.Any(static remark => remark.Server == Servers.Candidate)))
            Console.WriteLine($"Each line begins with the folder of its logs in {logs.FullName}.");
        else
            logs.Delete(recursive: true);
        if (hasFailed)
            return 1;

        Console.WriteLine($"Nothing is worse than with the controls, beyond the tolerances and the rows in {AcceptedDifferences.Page}.");
        if (options.GetValue(_report) is { } page)
            await PublishAsync(page.FullName, $"{summary}\n\n*{builds}. {Environment.ProcessorCount} cores, Linux {ReadKernel()}.*");
        return 0;

        async Task<ConditionResult> CompareInAsync(Condition condition)
        {
            var comparison = new ControlComparison(
                condition.Name, accepted, (server, round) => RunTrialAsync(condition, server, round));
            var result = await comparison.RunAsync([Servers.Baseline, Servers.Etcd]);
            Console.WriteLine($"{Report.FormatDetails(result)}\n({clock.Elapsed.TotalSeconds:0} s so far)\n");
            return result;
        }

        Task<IReadOnlyList<ClientOutcome>> RunTrialAsync(Condition condition, string server, int round)
        {
            if (round > 1 && server == Servers.Candidate)
                Console.WriteLine($"{condition.Name}: round {round}, because an activity has been worse than with a control\n");
            return queue.RunAsync(condition, Servers.Create(server, servers[server]), round);
        }

        static string ReadKernel() => Environment.OSVersion.Version.ToString(2);
    }
}
