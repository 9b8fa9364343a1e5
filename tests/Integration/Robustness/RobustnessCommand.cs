// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Raft.Processes;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Faults;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests;

/// <summary>
/// The command-line options: <c>--minutes N</c> selects the duration, and <c>--seed S</c> replays the faults of an earlier run.
/// <c>--skip-syncs log</c> or <c>store</c> adds a defect that the run must detect.
/// </summary>
internal sealed record RobustnessCommand(double Minutes, int Seed, string? SkippedSyncs)
{
    /// <summary>Returns null if the arguments are meant for the test runner.</summary>
    /// <exception cref="FormatException">A value is invalid.</exception>
    public static RobustnessCommand? Parse(string[] arguments)
    {
        string? ValueOf(string option)
        {
            var position = Array.IndexOf(arguments, option);
            return position >= 0 && position + 1 < arguments.Length ? arguments[position + 1] : null;
        }

        var (minutes, seed, syncs) = (ValueOf("--minutes"), ValueOf("--seed"), ValueOf("--skip-syncs"));
        if (minutes is null && seed is null)
            return null;
        if (!double.TryParse(minutes ?? "5", NumberStyles.Float, CultureInfo.InvariantCulture, out var duration) || duration is not > 0)
            throw new FormatException($"invalid minutes '{minutes}'; expected a positive number, such as 20 or 0.5");
        var number = Random.Shared.Next();
        if (seed is not null && !int.TryParse(seed, CultureInfo.InvariantCulture, out number))
            throw new FormatException($"invalid seed '{seed}'; expected a whole number up to {int.MaxValue}");
        return syncs is null or "log" or "store"
            ? new(duration, number, syncs)
            : throw new FormatException($"cannot skip the syncs of '{syncs}'; expected log or store");
    }

    public async Task<int> RunAsync()
    {
        if (await Requirements.FindProblemAsync() is { } problem)
        {
            Console.WriteLine($"this machine does not meet the requirements: {problem}");
            return 2;
        }
        try
        {
            var setup = new TestbedSetup(Seed, Enum.Parse<DataFolders>(SkippedSyncs ?? "none", ignoreCase: true));
            if (setup.HasPreviousRelease)
            {
                Console.WriteLine("building the previous release, unless it is cached");
                await Shell.RunAsync($"bash {Repository.Find("tests/build-releases.sh")} previous");
            }
            var totals = await RunAsync(setup, RunRoundsAsync, line => Console.WriteLine($"{DateTime.Now:HH:mm:ss} {line}"));
            return totals.Undecided.Count == 0 ? 0 : 1;
        }
        catch (Exception failure)
        {
            Console.WriteLine($"FAILED: {(failure is RobustnessException or TimeoutException ? failure.Message : failure)}");
            return 1;
        }
    }

    /// <summary>Starts a cluster, runs the rounds, and removes the cluster, even after SIGINT or SIGTERM.</summary>
    public static async Task<RunTotals> RunAsync(TestbedSetup setup, Func<RobustnessRun, Schedule, Task> rounds, Action<string> report)
    {
        var logs = Directory.CreateTempSubdirectory("raft-robustness-");
        report($"{setup}; the logs of the members are in {logs.FullName} and will be deleted if the run succeeds");
        var totals = await RunAsync(setup, rounds, report, logs.FullName);
        logs.Delete(recursive: true);
        return totals;
    }

    private static async Task<RunTotals> RunAsync(
        TestbedSetup setup, Func<RobustnessRun, Schedule, Task> rounds, Action<string> report, string logs)
    {
        await using var cluster = await TestbedCluster.StartAsync(setup, logs, report);
        using var interrupted = PosixSignalRegistration.Create(
            PosixSignal.SIGINT, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        using var terminated = PosixSignalRegistration.Create(
            PosixSignal.SIGTERM, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        if (cluster.LoopProblem is { } problem)
            report($"all power failures are skipped, because they need ext4 on loop devices: {problem}");
        if (setup.HasQuotas)
            await QuotaCheck.SetQuotasAsync(cluster);
        var run = new RobustnessRun(cluster, setup, report);
        try
        {
            await rounds(run, new Schedule(setup.Seed));
        }
        finally
        {
            report($"{setup}: {run.Totals}");
        }
        return run.Totals;
    }

    private async Task RunRoundsAsync(RobustnessRun run, Schedule schedule)
    {
        var watch = Stopwatch.StartNew();
        for (var round = 0; watch.Elapsed.TotalMinutes < Minutes; round++)
            await run.RoundAsync(round, schedule.Round());
    }
}
