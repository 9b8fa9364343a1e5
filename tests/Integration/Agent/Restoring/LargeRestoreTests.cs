// SPDX-License-Identifier: Apache-2.0

using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Restoring;

/// <summary>Runs the agent program on large inputs. The output of each test contains the durations and the peak memory.</summary>
public sealed class LargeRestoreTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "B7")]
    public async Task Replays_many_commands_with_large_values_and_large_transactions()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await using var archiver = scenario.StartArchiver(scenario.Archiving() with { DelayMax = TimeSpan.FromSeconds(2) });
        await scenario.BackUpAsync("first");
        await archiver.WaitForStateAsync(ArchiverState.Archiving);
        await RepeatAsync(ScenarioSize.Select(2_000, 200_000), concurrency: 64, number =>
            number % 4_000 == 0 ? scenario.PutAsync($"large/{number}", 1_468_006)
            : number % 200 == 0 ? PutManyAsync(scenario, number, valueBytes: 16)
            : scenario.PutAsync($"small/{number % 50_000}", 256));
        await scenario.Writers.StopAsync();

        await RestoreAsync(scenario, (await scenario.WaitUntilArchivedAsync(archiver)).Revision);
    }

    [Fact]
    [Trait("Duration", "slow")]
    [Trait("Scenario", "B1")]
    public async Task Backs_up_and_restores_a_large_encrypted_store()
    {
        await using var scenario = await BackupScenario.StartAsync();
        scenario.Encryption = new(scenario.Bucket.CreateKeyFile(), []);
        var mebibytes = ScenarioSize.Select(2, 1024);
        await RepeatAsync(2 * mebibytes, concurrency: 2, number => PutManyAsync(scenario, number, valueBytes: 4096));

        var backup = (await MeasureAsync(scenario.Backup("first"))).Backup!;
        await scenario.Writers.StopAsync();

        await RestoreAsync(scenario, backup.Revision);
    }

    private static Task RepeatAsync(int count, int concurrency, Func<int, Task> write) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = concurrency }, async (number, _) => await write(number));

    private static async Task PutManyAsync(BackupScenario scenario, int number, int valueBytes)
    {
        var puts = Enumerable.Range(0, 128).Select(operation => new PutRequest
        {
            Key = ByteString.CopyFromUtf8($"many/{number:D6}/{operation}"),
            Value = UnsafeByteOperations.UnsafeWrap(RandomNumberGenerator.GetBytes(valueBytes)),
        });
        await scenario.Keys.TxnAsync(new() { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } });
    }

    private async Task RestoreAsync(BackupScenario scenario, long revision)
    {
        await using var destination = await RestoreDestination.StartAsync();
        var result = await MeasureAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest()));
        output.WriteLine($"Measured the member: {destination.Member.Process!.PeakResidentBytes >> 20} MiB");
        Assert.Equal(revision, result.Restore!.Revision);
        await scenario.AssertRestoredAsync(destination, revision);
    }

    private async Task<AgentResult> MeasureAsync(AgentTask task)
    {
        var (elapsed, peakBytes, processorTime) = (Stopwatch.StartNew(), 0L, TimeSpan.Zero);
        await using var agent = new AgentProcess(task);
        using var process = Process.GetProcessById(agent.Process.Id);
        var running = agent.WaitForResultAsync();
        try
        {
            while (await Task.WhenAny(running, Task.Delay(100)) != running)
                (peakBytes, processorTime) = (Math.Max(peakBytes, agent.Process.PeakResidentBytes), process.TotalProcessorTime);
        }
        catch (Exception error) when (error is InvalidOperationException or Win32Exception)
        {
            // The process has exited.
        }

        var result = await running;
        Assert.Null(result.Failure);
        output.WriteLine($"Measured {task.GetType().Name}: {elapsed.Elapsed}, {processorTime} of CPU time, {peakBytes >> 20} MiB");
        return result;
    }
}
