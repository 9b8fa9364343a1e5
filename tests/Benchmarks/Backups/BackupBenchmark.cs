// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Backups;

/// <summary>Measures how long a restore takes, and how much write throughput clients lose during a backup.</summary>
internal sealed class BackupBenchmark(ServerKind server, MeasuredAgent agent, DirectoryInfo data)
{
    private const int KeysInOneGiB = 4_000_000;
    private const int Rounds = 5;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(2);

    /// <summary>Measures the time from the start of the agent until the restored member acknowledges a write.</summary>
    public async Task MeasureRestoreAsync(CancellationToken cancellationToken)
    {
        await using var source = new MeasuredCluster(server, data, size: 1);
        await FillAsync(source, KeysInOneGiB, cancellationToken);
        var backup = await agent.BackUpAsync(source, cancellationToken);
        await source.Members[0].Process!.KillAsync();
        Console.WriteLine(
            $"Backup of {backup.Keys:N0} keys ({backup.Bytes >> 20} MiB): {(backup.CompletedAt - backup.StartedAt).TotalSeconds:0.0} s");

        await using var target = new MeasuredCluster(server, data, size: 1);
        target.StartUninitialized(target.Members[0]);
        var started = Stopwatch.GetTimestamp();
        await agent.RestoreAsync(backup, target.Members[0], revisionBump: 1_000_000_000, cancellationToken);
        await MeasuredCluster.WaitUntilWritableAsync(target.Members[0]);
        Console.WriteLine($"Restore, until the first acknowledged write: {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
    }

    /// <summary>
    /// Compares the throughput during each backup with a run of the same duration without a backup. A shorter run would overstate the
    /// baseline, because it would end before the store starts to merge files.
    /// </summary>
    public async Task MeasureThroughputAsync(CancellationToken cancellationToken)
    {
        var losses = new List<double>();
        for (var round = 1; round <= Rounds; round++)
        {
            var during = await MeasurePutsAsync(cluster => agent.BackUpAsync(cluster, cancellationToken), cancellationToken);
            var without = await MeasurePutsAsync(_ => Task.Delay(during.Resources.Time, cancellationToken), cancellationToken);
            losses.Add(1 - (during.PerSecond / without.PerSecond));
            Console.WriteLine(
                $"Round {round}: {during.PerSecond:N0} puts/s during a backup of {during.Resources.Time.TotalSeconds:0} s, "
                + $"{without.PerSecond:N0} without; loss: {losses[^1]:P1}");
        }

        Console.WriteLine($"Median loss of throughput during a backup: {losses.Order().ElementAt(Rounds / 2):P1}");
    }

    private async Task<Measurement> MeasurePutsAsync(Func<MeasuredCluster, Task> activity, CancellationToken cancellationToken)
    {
        await using var cluster = new MeasuredCluster(server, data);
        await FillAsync(cluster, KeySpace.DefaultKeys, cancellationToken);
        using var connections = await Connections.OpenAsync(cluster, Target.All, cancellationToken);
        var window = new MeasurementWindow(cluster, new DataDisk(data));
        var run = new LoadRun(LoadList.Puts(256), KeySpace.DefaultKeys, connections, window);
        var measurement = await run.RunAsync(WarmUp, () => activity(cluster).GetAwaiter().GetResult(), cancellationToken);
        return measurement.Failures == 0 ? measurement : throw new InvalidOperationException($"a put failed: {measurement.FirstFailure}");
    }

    private static async Task FillAsync(MeasuredCluster cluster, int keys, CancellationToken cancellationToken)
    {
        await cluster.StartAsync();
        await Filling.FillAsync(cluster, keys, cancellationToken);
    }
}
