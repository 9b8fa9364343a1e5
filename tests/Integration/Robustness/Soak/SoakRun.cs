// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Runtime.InteropServices;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Soak;

/// <summary>
/// Compresses months of events into a short time. One member never restarts, and nothing in it may grow. Each quarter of the run has the
/// same events, so that the quarters can be compared.
/// </summary>
internal static class SoakRun
{
    private const long MemoryBytes = 256L << 20;
    private const int SeedWithUsers = 2;

    /// <summary>The index of the member that never restarts. It keeps a spare log.</summary>
    private const int Steady = 1;

    private static readonly TimeSpan CycleLength = TimeSpan.FromSeconds(75);

    /// <param name="leaks">Whether to plant a leak in the members.</param>
    public static async Task<int> RunAsync(double minutes, bool leaks)
    {
        var cyclesPerQuarter = (int)(TimeSpan.FromMinutes(minutes) / (4 * CycleLength));
        if ((cyclesPerQuarter == 0 ? "a soak test needs at least five minutes" : await Requirements.FindProblemAsync()) is { } problem)
        {
            Console.WriteLine(problem);
            return 2;
        }
        var folder = Repository.Find("artifacts/soak");
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        var data = Directory.CreateDirectory($"{folder}/data");
        var setup = new TestbedSetup(SeedWithUsers)
        {
            MemoryBytes = MemoryBytes,
            DataFolder = data.FullName,
            Leaks = leaks,
            Flags = ["--bcrypt-cost=4"],
        };
        Report($"three members with {MemoryBytes >> 20} MiB, TLS and users; the logs and the chart are in {folder}");
        List<string> problems;
        try
        {
            problems = await RunAsync(setup, 4 * cyclesPerQuarter, TimeSpan.FromMinutes(minutes), folder);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException or UnauthorizedAccessException)
        {
            problems = [failure.Message];
        }
        data.Delete(recursive: true);
        problems.ForEach(found => Report($"FAILED: {found}"));
        Report(problems.Count == 0 ? "passed" : "failed");
        return problems.Count == 0 ? 0 : 1;
    }

    private static async Task<List<string>> RunAsync(TestbedSetup setup, int cycles, TimeSpan duration, string folder)
    {
        await using var cluster = await TestbedCluster.StartAsync(setup, folder, Report);
        using var interrupted = PosixSignalRegistration.Create(
            PosixSignal.SIGINT, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        using var terminated = PosixSignalRegistration.Create(
            PosixSignal.SIGTERM, _ => cluster.Network.RemoveAsync().GetAwaiter().GetResult());
        using var stop = new CancellationTokenSource();
        var (steady, counts) = (cluster.All[Steady], new SoakCounts());
        var (quiet, curves) = (new QuietClient(steady, counts), new ResourceCurves(steady));
        var (crowd, upkeep) = (new Crowd(cluster, steady, counts), new Upkeep(cluster, steady, counts));
        await crowd.PrepareAsync();
        var quietProblems = await quiet.StartAsync(stop.Token);
        var elapsed = Stopwatch.StartNew();
        var background = Task.WhenAll(
            cluster.RestartExitedMembersAsync(stop.Token), crowd.RunAsync(stop.Token), upkeep.CompactAsync(stop.Token),
            curves.SampleAsync(stop.Token));
        try
        {
            for (var cycle = 1; cycle <= cycles && cluster.UnexpectedExits.Count == 0 && !quietProblems.IsCompleted; cycle++)
            {
                await CarelessClient.VisitAsync(steady, counts);
                await upkeep.RunOnceAsync(cycle);
                await Task.Delay(TimeSpan.FromTicks(Math.Max(0, ((duration * cycle / cycles) - elapsed.Elapsed).Ticks)));
                Report($"cycle {cycle} of {cycles}: {curves.DescribeLatest()}");
            }
        }
        finally
        {
            await stop.CancelAsync();
            await background;
            await File.WriteAllTextAsync($"{folder}/soak.svg", CurveChart.Draw(curves.All, elapsed.Elapsed));
            Report(counts.ToString());
        }
        foreach (var curve in curves.All)
            Report(curve.ToString());
        return [.. cluster.UnexpectedExits, .. await quietProblems, .. curves.All.Select(curve => curve.FindProblem()).OfType<string>()];
    }

    private static void Report(string line) => Console.WriteLine($"{DateTime.Now:HH:mm:ss} {line}");
}
