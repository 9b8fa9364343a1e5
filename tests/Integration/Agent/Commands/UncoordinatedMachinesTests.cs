// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Tests.Harness;
using Raft.Processes;

namespace Raft.Agent.Tests.Commands;

/// <summary>People install the same timer and the same archiver on all of their machines.</summary>
public sealed class UncoordinatedMachinesTests
{
    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "machines")]
    public async Task Concurrent_backups_and_archivers_that_are_killed_leave_each_listed_time_restorable()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var variables = CommandRun.VariablesOf(scenario);
        using var backupsDone = new CancellationTokenSource();
        var rounds = Environment.GetEnvironmentVariable("LONG") == "1" ? 20 : 4;

        var archivers = Task.WhenAll(ArchiveAsync(new(1)), ArchiveAsync(new(2)));
        try
        {
            await Task.WhenAll(BackUpAsync(new(3)), BackUpAsync(new(4)), BackUpAsync(new(5)));
            await Until.TrueAsync("a time is listed", async () => (await ListAsync()).Count > 0);
        }
        finally
        {
            await backupsDone.CancelAsync();
            await archivers;
        }

        await scenario.Writers.StopAsync();
        var periods = await ListAsync();
        Assert.NotEmpty(periods);
        var times = from one in periods from step in Enumerable.Range(0, 9) select one.From + ((one.To - one.From) * step / 8);
        foreach (var time in times)
        {
            var (file, text) = ($"{scenario.Cluster.Folder}/{Guid.NewGuid()}.db", $"{time.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}");
            var run = await CommandRun.OfAsync(variables, ["restore", file, "--to", text, "--bump-revision", "0", "-o", "json"]);
            var revision = (long)run.Json["restore"]!["revision"]!;
            Assert.Equal("", run.Error);
            Assert.InRange(scenario.Writers.GetRevisionBefore(time.AddMilliseconds(-1)), 1, revision);
            if (time != periods[^1].To)
                continue;
            await using var restored = await CommandTests.RestoreClusterAsync(file, size: 1);
            await scenario.Writers.AssertContainedAsync(restored.GetChannel(restored.Members[0]), revision);
        }

        await CommandRun.OfAsync(variables, ["list", "--max-age", "1h"]);

        async Task<List<(DateTimeOffset From, DateTimeOffset To)>> ListAsync() =>
        [
            .. from cluster in (await CommandRun.OfAsync(variables, ["list", "-o", "json"])).Json["clusters"]!.AsArray()
               from period in cluster!["restorable"]!.AsArray()
               select ((DateTimeOffset)period!["from"]!, (DateTimeOffset)period["to"]!),
        ];

        // Every other run is not killed. It measures how long a run takes on this machine, so that the kills hit all steps.
        async Task BackUpAsync(Random random)
        {
            var duration = TimeSpan.FromMinutes(5);
            for (var round = 0; round < rounds; round++)
            {
                var (started, isKilled) = (DateTime.UtcNow, round % 2 == 1);
                await using var backup = ChildProcess.Start(AgentProcess.ProgramPath, ["backup", "--keep-last", "2"], variables);
                var exit = backup.WaitForExitAsync();
                if (await Task.WhenAny(exit, Task.Delay(isKilled ? duration * random.NextDouble() : Timeout.InfiniteTimeSpan)) == exit)
                    Assert.True(await exit == 0, backup.Output);
                duration = isKilled ? duration : DateTime.UtcNow - started;
            }
        }

        async Task ArchiveAsync(Random random)
        {
            while (!backupsDone.IsCancellationRequested)
            {
                await using var archiver = ChildProcess.Start(AgentProcess.ProgramPath, ["archive", "--max-delay", "1s"], variables);
                await Until.TrueAsync("the archiver has started", () => archiver.Output.Length > 0);
                await Task.Delay(random.Next(500, 10_000), backupsDone.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Assert.False(archiver.HasExited, archiver.Output);
            }
        }
    }
}
