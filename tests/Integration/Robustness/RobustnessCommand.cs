// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Raft.Robustness.Tests.Faults;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests;

/// <summary>
/// The command-line options: <c>--minutes N</c> selects the duration, and <c>--seed S</c> replays the faults of an earlier run.
/// </summary>
internal sealed record RobustnessCommand(double Minutes, int Seed)
{
    public static bool TryParse(string[] arguments, out RobustnessCommand command)
    {
        string? ValueOf(string option)
        {
            var position = Array.IndexOf(arguments, option);
            return position >= 0 && position + 1 < arguments.Length ? arguments[position + 1] : null;
        }

        var (minutes, seed) = (ValueOf("--minutes"), ValueOf("--seed"));
        command = new RobustnessCommand(
            double.Parse(minutes ?? "5", CultureInfo.InvariantCulture),
            seed is null ? Random.Shared.Next() : int.Parse(seed, CultureInfo.InvariantCulture));
        return minutes is not null || seed is not null;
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
            var totals = await RunAsync(Seed, RunRoundsAsync, line => Console.WriteLine($"{DateTime.Now:HH:mm:ss} {line}"));
            return totals.Undecided.Count == 0 ? 0 : 1;
        }
        catch (Exception failure)
        {
            Console.WriteLine($"FAILED: {(failure is RobustnessException or TimeoutException ? failure.Message : failure)}");
            return 1;
        }
    }

    /// <summary>Starts a cluster, runs the rounds, and removes the cluster, even after SIGINT or SIGTERM.</summary>
    public static async Task<RunTotals> RunAsync(int seed, Func<RobustnessRun, Schedule, Task> rounds, Action<string> report)
    {
        var logs = Directory.CreateTempSubdirectory("raft-robustness-");
        report($"seed {seed}; the logs of the members are in {logs.FullName} and will be deleted if the run succeeds");
        var totals = await RunAsync(seed, rounds, report, logs.FullName);
        logs.Delete(recursive: true);
        return totals;
    }

    private static async Task<RunTotals> RunAsync(int seed, Func<RobustnessRun, Schedule, Task> rounds, Action<string> report, string logs)
    {
        await using var cluster = await TestbedCluster.StartAsync(logs, report);
        using var interrupted = PosixSignalRegistration.Create(
            PosixSignal.SIGINT, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        using var terminated = PosixSignalRegistration.Create(
            PosixSignal.SIGTERM, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        var run = new RobustnessRun(cluster, seed, report);
        try
        {
            await rounds(run, new Schedule(seed));
        }
        finally
        {
            report($"seed {seed}: {run.Totals}");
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
